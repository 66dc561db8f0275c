package io.commitbridge.internal.upload;

import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.DataPlane;
import io.commitbridge.proto.v1.SetupTaskResponse;

/** How a task attempt sends its small files, according to its settings and SetupTask's response. */
public final class AttemptSetup {
  final InlineBudget inline;
  /** The checksum to send with OpenFile, which saves a file of one part the SignParts call. */
  final ChecksumAlgorithm expectedChecksum;

  public AttemptSetup(Settings settings, SetupTaskResponse response) {
    inline = new InlineBudget(Math.min(settings.inlineLimitBytes, response.getMaxInlineBytes()),
        response.getMaxInlineBytesPerAttempt());
    expectedChecksum = settings.dataPlanes.contains(DataPlane.DATA_PLANE_DIRECT)
        ? response.getPartChecksum() : ChecksumAlgorithm.CHECKSUM_ALGORITHM_UNSPECIFIED;
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.GetServerInfoResponse;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import java.io.IOException;
import java.util.Collections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fits a job to the version of its daemon, which ignores options that it does not know. */
final class DaemonVersions {
  /** The version of the protocol that this shim speaks. */
  static final int PROTOCOL_VERSION = 1;
  /** The version for jobs with object attributes or an exact file name. */
  private static final int OBJECT_OPTIONS_VERSION = 2;
  /** The version for jobs with a {@link Protection}. */
  private static final int PROTECTION_VERSION = 3;
  private static final int IDEMPOTENCY_KEY_VERSION = 3;
  private static final Logger LOG = LoggerFactory.getLogger(DaemonVersions.class);

  private DaemonVersions() {}

  static JobOptions withProtection(JobOptions options, Protection protection,
      GetServerInfoResponse info) throws CommitbridgeException {
    if (protection == null) {
      return options;
    }
    if (info.getMaxProtocolVersion() >= PROTECTION_VERSION) {
      return options.toBuilder().setProtection(protection).build();
    }
    if (!protection.getEncryption().isEmpty()) {
      throw new CommitbridgeException("UNSUPPORTED", "Cannot write files with the connector's"
          + " encryption " + protection.getEncryption() + ", because the daemon "
          + info.getVersion() + " cannot take it from a job. Upgrade the daemon. If its"
          + " stores.NAME.encryption is the same, you can set " + ConfKeys.APPLY_PROTECTION
          + "=false instead");
    }
    // A canned ACL only grants access, so its absence exposes nothing.
    LOG.warn("The daemon {} cannot take fs.s3a.acl.default from a job. Upgrade the daemon, or set"
        + " its stores.NAME.acl", info.getVersion());
    return options;
  }

  static int protocolVersion(JobOptions options, GetServerInfoResponse info)
      throws CommitbridgeException {
    if (options.hasIdempotencyKey()) {
      if (info.getMaxProtocolVersion() < IDEMPOTENCY_KEY_VERSION) {
        throw new CommitbridgeException("UNSUPPORTED", "The daemon " + info.getVersion()
            + " does not support " + ConfKeys.JOB_IDEMPOTENCY_KEY + ". Upgrade the daemon");
      }
      return IDEMPOTENCY_KEY_VERSION;
    }
    if (options.hasProtection()) {
      return PROTECTION_VERSION;
    }
    if (!options.hasObjectAttributes() && !options.getSingleFile()) {
      return PROTOCOL_VERSION;
    }
    if (info.getMaxProtocolVersion() < OBJECT_OPTIONS_VERSION) {
      throw new CommitbridgeException("UNSUPPORTED", "The daemon " + info.getVersion()
          + " does not support " + ConfKeys.FILE_NAME + " or the keys commitbridge.object.*."
          + " Upgrade the daemon, or unset those keys");
    }
    return OBJECT_OPTIONS_VERSION;
  }

  /** Warns if the job asked to delete hidden files and the daemon does not know that option. */
  static void warnIfHiddenFilesStay(SetupJobRequest request, SetupJobResponse response) {
    if (request.getOptions().getReplaceHidden() && !response.getReplacesHidden()) {
      LOG.warn("This overwrite keeps hidden files such as _delta_log, which Spark would delete,"
          + " because the daemon is older than the jar. Upgrade the daemon: destination={}",
          request.getJob().getDestination());
    }
  }

  static void requireCommonGround(GetServerInfoResponse info, Settings settings)
      throws IOException {
    int min = info.getMinProtocolVersion();
    int max = info.getMaxProtocolVersion();
    String daemon = "the daemon " + info.getVersion() + " at "
        + String.join(", ", settings.endpoints);
    if (PROTOCOL_VERSION < min || PROTOCOL_VERSION > max) {
      throw new CommitbridgeException("UNSUPPORTED", "The jar uses protocol version "
          + PROTOCOL_VERSION + ", but " + daemon + " supports versions " + min + " to " + max
          + ". Use a jar and a daemon from the same release");
    }
    if (Collections.disjoint(info.getDataPlanesList(), settings.dataPlanes)) {
      throw new CommitbridgeException("UNSUPPORTED", ConfKeys.DATA_PLANE + " allows "
          + settings.dataPlanes + ", but for this destination " + daemon + " offers "
          + info.getDataPlanesList() + ". Set it to auto, and use a jar and a daemon from the same"
          + " release");
    }
  }
}

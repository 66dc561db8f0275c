package io.commitbridge.internal.engine;

import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hidden files have names that begin with a dot or an underscore. An overwrite deletes them. */
public final class HiddenFiles {
  private static final Logger LOG = LoggerFactory.getLogger(HiddenFiles.class);

  private HiddenFiles() {}

  /** Warns if the job asked to delete hidden files and the daemon does not know that option. */
  public static void warnIfKept(SetupJobRequest request, SetupJobResponse response) {
    if (request.getOptions().getReplaceHidden() && !response.getReplacesHidden()) {
      LOG.warn("This overwrite keeps hidden files such as _delta_log, which Spark would delete,"
          + " because the daemon is older than the jar. Upgrade the daemon: destination={}",
          request.getJob().getDestination());
    }
  }
}

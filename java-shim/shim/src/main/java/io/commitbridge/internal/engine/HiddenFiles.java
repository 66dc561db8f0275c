package io.commitbridge.internal.engine;

import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether an overwrite deletes names that begin with a dot or an underscore. Spark deletes the
 * whole directory. Hive, when it loads a table or a partition, keeps such names.
 */
public final class HiddenFiles {
  /** A write option that the jar sets to true for a write that stands in for Hive's own load. */
  public static final String KEEP = "io.commitbridge.internal.keep-hidden-files";

  private static final Logger LOG = LoggerFactory.getLogger(HiddenFiles.class);

  private HiddenFiles() {}

  /** Whether an overwrite with this job configuration deletes hidden files. */
  public static boolean areReplaced(Configuration conf) {
    return !conf.getBoolean(KEEP, false);
  }

  /** Warns if the job asked to delete hidden files and the daemon does not know that option. */
  public static void warnIfKept(SetupJobRequest request, SetupJobResponse response) {
    if (request.getOptions().getReplaceHidden() && !response.getReplacesHidden()) {
      LOG.warn("This overwrite keeps hidden files such as _delta_log, which Spark would delete,"
          + " because the daemon is older than the jar. Upgrade the daemon: destination={}",
          request.getJob().getDestination());
    }
  }
}

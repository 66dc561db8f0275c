package io.commitbridge.internal.protocol;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.rules.HiveFormats;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.spark.internal.io.FileCommitProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a write that is left to Hive into Hive's staging directory. Hive then copies each file
 * once. FileOutputCommitter would copy it twice more.
 */
public final class HiveStaging {
  private static final Logger LOG = LoggerFactory.getLogger(HiveStaging.class);

  private HiveStaging() {}

  /** Sets the job up and returns its protocol, or returns null if Spark's protocol must run. */
  public static FileCommitProtocol setUp(String jobId, String path, JobContext context) {
    Configuration conf = context.getConfiguration();
    // A disk renames without copying. Another vendor's format may rename or read its own files.
    if (!HiveFormats.isHives(conf.get("mapred.output.format.class", ""))
        || !Destination.isHiveStaging(new Path(path), conf)
        || Destination.scheme(new Path(path), conf).equals("file")
        || !conf.getTrimmed(ConfKeys.SPARK_OTHER_PROTOCOL, "").isEmpty()) {
      return null;
    }
    // Hive may move these files into the table, where they would name files that no longer exist.
    conf.setBoolean(ConfKeys.PUBLISH_MANIFEST, false);
    conf.setBoolean(ConfKeys.EMPTY_SUCCESS_MARKER, true);
    DaemonProtocol job = new DaemonProtocol(jobId, path, false);
    try {
      job.setUp(context);
      return job;
    } catch (IOException e) {
      // Such a write does not need the daemon, and its directory may be outside the daemon's roots.
      LOG.info("Spark's own protocol writes Hive's staging directory {}: {}", path, e.getMessage());
      return null;
    }
  }
}

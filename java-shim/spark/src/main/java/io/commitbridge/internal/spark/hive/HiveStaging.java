package io.commitbridge.internal.spark.hive;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.statement.HiveInsert;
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

  /** Says why a write is left to Hive. Any other write gets no warning. */
  public static void warnIfLeftToHive(String path, Configuration conf) {
    String reason = new HiveInsert(conf).stockReason();
    if (reason == null && Destination.isHiveStaging(new Path(path), conf)) {
      reason = SparkRule.HIVE_TABLE.obstacle(conf);
      reason = reason != null ? reason : SparkRule.HIVE_DIRECTORY.obstacle(conf);
    }
    if (reason != null) {
      LOG.warn("This insert is left to Hive, because {}. Hive moves the files from"
          + " its staging directory {}. {}", reason, path, HiveInsert.UNCHECKED);
    } else if (Destination.isHiveStaging(new Path(path), conf)) {
      LOG.warn("This write is left to Hive, which moves the files from its staging"
          + " directory {}. Commitbridge commits Hive's own formats if {} is true. PySpark 3 also"
          + " needs spark.sql.extensions=io.commitbridge.spark.BridgeSessionCheck. {}",
          path, ConfKeys.SPARK_HIVE_WRITES, HiveInsert.UNCHECKED);
    }
  }

  /** Sets the daemon's job up for the staging directory. Returns false if Spark's must run. */
  public static boolean setUp(FileCommitProtocol job, String path, JobContext context) {
    Configuration conf = context.getConfiguration();
    // A disk renames without copying. Another vendor's format may rename or read its own files.
    if (!HiveFormats.isHives(conf.get("mapred.output.format.class", ""))
        || !Destination.isHiveStaging(new Path(path), conf)
        || Destination.scheme(new Path(path), conf).equals("file")
        || !conf.getTrimmed(ConfKeys.SPARK_OTHER_PROTOCOL, "").isEmpty()) {
      return false;
    }
    // Hive may move these files into the table, where they would name files that no longer exist.
    conf.setBoolean(ConfKeys.PUBLISH_MANIFEST, false);
    conf.setBoolean(ConfKeys.EMPTY_SUCCESS_MARKER, true);
    // This flag means the table's directory, which saveAsTable empties with its drop.
    conf.unset(ReplacedPaths.DESTINATION);
    try {
      job.setupJob(context);
      return true;
    } catch (Exception e) {
      // Spark's interface declares no exceptions.
      if (!(e instanceof IOException)) {
        throw e;
      }
      // Such a write does not need the daemon, and its directory may be outside the daemon's roots.
      LOG.info("Spark's own protocol writes Hive's staging directory {}: {}", path, e.getMessage());
      return false;
    }
  }
}

package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkRule;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SparkSession;

/** Names the jar's checkpoint manager in a session that has a stream, unless it names another. */
public final class CheckpointManager {
  private static final String KEY = "spark.sql.streaming.checkpointFileManagerClass";
  /** Joined at run time, because only Spark may use that class, which may not load. */
  private static final String OURS =
      String.join(".", "io.commitbridge.internal.spark", "streams.LogFileManager");

  private CheckpointManager() {}

  /** Call this for every streaming plan, because a program can change its settings at any time. */
  public static void bind(SparkSession session) {
    if (!Catalogs.setting(session, KEY).orElse(OURS).equals(OURS)) {
      return;
    }
    Configuration conf = Catalogs.configuration(session);
    // State stores load the class too. Executors have the jar if streams use its commit protocol.
    if (conf.getTrimmed(SparkSettings.STREAMING, "").equals(SparkSettings.STREAMING_PROTOCOL)
        && !conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty()
        && session.sparkContext().hadoopConfiguration().get(KEY) == null
        && SparkRule.STREAM_LOGS.obstacle(conf) == null && isVisibleToThread()) {
      session.conf().set(KEY, OURS);
    } else {
      session.conf().unset(KEY);
    }
  }

  /** Spark uses the thread's class loader, which lacks {@code spark.jars} in a ForkJoinPool. */
  private static boolean isVisibleToThread() {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return loader != null && loader.getResource(OURS.replace('.', '/') + ".class") != null;
  }
}

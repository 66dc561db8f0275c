package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.scans.SessionMemory;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SparkSession;

/** Names the jar's checkpoint manager in a session that has a stream, unless it names another. */
public final class CheckpointManager {
  private static final String KEY = "spark.sql.streaming.checkpointFileManagerClass";
  /** Joined at run time, because only Spark may use that class, which may not load. */
  private static final String OURS =
      String.join(".", "io.commitbridge.internal.spark", "streams.LogFileManager");

  /** A thread that cannot load the jar has used the session, and may be about to read a sink. */
  private boolean hasForeignThread;

  private CheckpointManager() {}

  /** Call this before each plan is resolved, because that may open the log of a sink. */
  public static void checkThread(SparkSession session) {
    if (!isVisibleToThread()) {
      of(session).update(session, true);
    }
  }

  /** Call this for every streaming plan, because a program can change its settings at any time. */
  public static void bind(SparkSession session) {
    of(session).update(session, !isVisibleToThread());
  }

  private static CheckpointManager of(SparkSession session) {
    return SessionMemory.of(session).part(CheckpointManager.class, CheckpointManager::new);
  }

  /** A file source's batches bind their session again, while a foreign thread may be using it. */
  private synchronized void update(SparkSession session, boolean isForeignThread) {
    hasForeignThread |= isForeignThread;
    if (!Catalogs.setting(session, KEY).orElse(OURS).equals(OURS)) {
      return;
    }
    if (!hasForeignThread && isWanted(session)) {
      session.conf().set(KEY, OURS);
    } else {
      session.conf().unset(KEY);
    }
  }

  private static boolean isWanted(SparkSession session) {
    Configuration conf = Catalogs.configuration(session);
    // State stores load the class too. Executors have the jar if streams use its commit protocol.
    return conf.getTrimmed(SparkSettings.STREAMING, "").equals(SparkSettings.STREAMING_PROTOCOL)
        && !conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty()
        && session.sparkContext().hadoopConfiguration().get(KEY) == null
        && SparkRule.STREAM_LOGS.obstacle(conf) == null;
  }

  /** Spark uses the thread's class loader, which lacks {@code spark.jars} in a ForkJoinPool. */
  private static boolean isVisibleToThread() {
    try {
      Class.forName(CheckpointManager.class.getName(), false,
          Thread.currentThread().getContextClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }
}

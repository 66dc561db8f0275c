package io.commitbridge.internal.engine;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts {@link RddWrites} in an application that has neither a SparkSession nor the plugin. Spark
 * loads no class of this jar there, but Hadoop loads its FileSystem as a service. That may happen
 * before the SparkContext exists, so a background thread waits for the context.
 */
public final class SparkContextFinder {
  private static final Logger LOG = LoggerFactory.getLogger(SparkContextFinder.class);
  private static final long POLL_MILLIS = 100;
  /** Ends the thread in JVMs that never get a context, such as a history server. */
  private static final long MAX_POLLS = TimeUnit.MINUTES.toMillis(10) / POLL_MILLIS;

  private SparkContextFinder() {}

  /** Returns at once. Does nothing if Spark is not on the class path. */
  public static void start() {
    if (SparkContextFinder.class.getResource("/org/apache/spark/SparkContext.class") == null) {
      return;
    }
    // The caller holds the lock of Hadoop's FileSystem services. A thread that is creating the
    // context holds Spark's lock and may need Hadoop's, so asking Spark here could deadlock.
    Thread thread = new Thread(SparkContextFinder::find, "commitbridge-context-finder");
    thread.setDaemon(true);
    thread.start();
  }

  private static void find() {
    try {
      for (long polls = 0; polls < MAX_POLLS; polls++) {
        // Without a SparkEnv there is no context yet. This check initializes fewer of Spark's
        // classes, whose logging the application may still want to configure.
        String executor = SparkApplication.setting(
            "spark.executor.id", SparkContextFinder.class.getClassLoader());
        if (!executor.isEmpty() && (!executor.equals("driver") || RddWrites.watch())) {
          return;
        }
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException | RuntimeException | LinkageError e) {
      LOG.debug("Stopped looking for a SparkContext: {}", e.toString());
    }
  }
}

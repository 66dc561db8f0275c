package io.commitbridge.internal.spark;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.committer.QueryEngine;
import io.commitbridge.internal.committer.Rerun;
import io.commitbridge.internal.engine.GuardedAppend;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.keys.KeyedWrites;
import io.commitbridge.internal.spark.keys.OwnDeletions;
import io.commitbridge.internal.spark.keys.SavedModels;
import io.commitbridge.internal.spark.options.TableOptions;
import io.commitbridge.internal.spark.protocol.SqlAppends;
import io.commitbridge.internal.spark.setup.LateSettings;
import io.commitbridge.internal.spark.setup.RddWrites;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.internal.io.SparkHadoopWriterUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Spark's additions to the committer. This class must also load and run without Spark. */
public final class SparkEngine implements QueryEngine {
  private static final Logger LOG = LoggerFactory.getLogger(SparkEngine.class);
  private static final long POLL_MILLIS = 100;
  /** Ends the thread in JVMs that never get a context, such as a history server. */
  private static final long MAX_POLLS = TimeUnit.MINUTES.toMillis(10) / POLL_MILLIS;

  @Override
  public void adjust(Path destination, Configuration conf) throws IOException {
    TableOptions.ignore(conf);
    if (destination == null || IdempotencyKey.of(conf) == null
        || SparkApplication.id(conf).isEmpty()) {
      return;
    }
    try {
      if (TaskContext.get() == null) {
        // Spark 3 writes a model's metadata as an RDD, which no rule sees.
        SavedModels.beforeWrite(destination, true, conf);
        OwnDeletions.beforeWrite(destination, conf);
      }
    } catch (LinkageError e) {
      LOG.debug("The application has no Spark SQL: {}", e.toString());
    }
  }

  @Override
  public Rerun prepare(Path destination, Configuration conf, JobBinding binding)
      throws IOException {
    LateSettings.warn(conf);
    if (SparkApplication.id(conf).isEmpty()) {
      return Rerun.NO_HISTORY;
    }
    if (LateSettings.includes(ConfKeys.JOB_IDEMPOTENCY_KEY, conf)) {
      IdempotencyKey.refuseAlways(destination, conf, KeyedWrites.HAS_PREFIX);
    }
    try {
      return SessionWrite.current(destination, conf, binding);
    } catch (LinkageError e) {
      LOG.debug("The application has no Spark SQL: {}", e.toString());
      return Rerun.NO_HISTORY;
    }
  }

  /** The write's UUID does not tell, because Spark 4.2.0 sets it only after setupJob. */
  @Override
  public boolean runsSqlWrite(Configuration conf) {
    try {
      return !SparkApplication.id(conf).isEmpty() && RunningStatement.exists()
          && !SparkFrame.RDD_WRITE.isOnStack();
    } catch (LinkageError e) {
      LOG.debug("The application has no Spark SQL: {}", e.toString());
      return false;
    }
  }

  @Override
  public GuardedAppend guardOfSqlWrite(Path destination, Configuration conf) {
    return SqlAppends.guardOf(destination, conf);
  }

  @Override
  public boolean sqlWriteNeedsNewDirectory(Path destination, Configuration conf) {
    return SqlAppends.needsNewDirectory(destination, conf);
  }

  /** A DStream turns the check off for its own thread, so the key alone does not tell. */
  @Override
  public boolean runsCheckedRddWrite(Configuration conf) {
    try {
      return !SparkApplication.id(conf).isEmpty() && SparkFrame.RDD_WRITE.isOnStack()
          && SparkHadoopWriterUtils.isOutputSpecValidationEnabled(SparkEnv.get().conf());
    } catch (LinkageError e) {
      LOG.debug("Could not tell whether Spark has checked the output directory: {}", e.toString());
      return false;
    }
  }

  @Override
  public boolean mayUpdateCatalog() {
    try {
      return RunningStatement.mayUpdateCatalog();
    } catch (LinkageError e) {
      LOG.debug("The application has no Spark SQL: {}", e.toString());
      return false;
    }
  }

  /** The SparkContext may not exist yet, so a background thread waits for it. */
  @Override
  public void watchWrites() {
    if (SparkEngine.class.getResource("/org/apache/spark/SparkContext.class") == null) {
      return;
    }
    // The caller holds the lock of Hadoop's FileSystem services. A thread that is creating the
    // context holds Spark's lock and may need Hadoop's, so asking Spark here could deadlock.
    Thread thread = new Thread(SparkEngine::awaitContext, "commitbridge-context-finder");
    thread.setDaemon(true);
    thread.start();
  }

  private static void awaitContext() {
    try {
      for (long polls = 0; polls < MAX_POLLS; polls++) {
        // Without a SparkEnv there is no context yet. This check initializes fewer of Spark's
        // classes, whose logging the application may still want to configure.
        String executor = SparkApplication.setting(
            "spark.executor.id", SparkEngine.class.getClassLoader());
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

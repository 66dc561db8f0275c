package io.commitbridge.internal.spark.modes;

import com.google.common.collect.MapMaker;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.store.Stores;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Collections;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the save modes errorifexists and ignore from taking a dead job's files for a table. Spark
 * tests the path before setupJob, which would repair that job.
 */
public final class ExistingPaths {
  private static final Logger LOG = LoggerFactory.getLogger(ExistingPaths.class);
  /**
   * Whether a write's path existed at first. Adaptive query execution plans a write again after
   * each stage, and all copies of the command have the same Path object.
   */
  private static final Map<Path, Boolean> EXISTED = new MapMaker().weakKeys().makeMap();

  private ExistingPaths() {}

  public static LogicalPlan check(SparkSession session, LogicalPlan plan) throws IOException {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) plan;
    Configuration conf = Catalogs.state(session).newHadoopConfWithOptions(write.options());
    Path path = Destination.qualify(write.outputPath(), conf);
    if (!Destination.isBridged(path, conf) || SparkRule.EXISTING_PATHS.obstacle(conf) != null) {
      return plan;
    }
    boolean mustBeNew = write.mode() == SaveMode.ErrorIfExists;
    Boolean existed = EXISTED.get(write.outputPath());
    if (existed == null) {
      existed = path.getFileSystem(conf).exists(path);
      if (existed) {
        repair(path, conf);
      }
      EXISTED.put(write.outputPath(), existed);
    }
    if (!existed) {
      // Spark's own test would cost more requests, and could find a job that has died since.
      return asAppend(plan, mustBeNew && conf.get(ConfKeys.CONFLICT_MODE) == null);
    }
    // The files may be from an earlier run with this key, which only the daemon can tell.
    return mustBeNew && IdempotencyKey.of(conf) != null ? asAppend(plan, true) : plan;
  }

  private static void repair(Path path, Configuration conf) throws IOException {
    try {
      new Stores(conf, Progress.NONE).repair(path);
    } catch (IOException e) {
      if (e instanceof InterruptedIOException || e instanceof CommitbridgeException
          && ((CommitbridgeException) e).getReason().equals("JOB_ABORTED")) {
        throw e;
      }
      // A write that Spark skips needs neither a daemon nor the right to write.
      LOG.warn("{} exists, and the daemon could not check whether its files are from a dead job:"
          + " {}", path, e.getMessage());
    }
  }

  private static LogicalPlan asAppend(LogicalPlan write, boolean failsOnData) {
    LogicalPlan append = SparkMethod.COPY_WITH_MODE.copy(write, SaveMode.Append);
    return failsOnData
        ? Plans.withOptions(append, Collections.singletonMap(ConfKeys.CONFLICT_MODE, "fail"))
        : append;
  }
}

package io.commitbridge.internal.spark.keys;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.DeletionHistory;
import io.commitbridge.internal.spark.history.DeletionHistory.Write;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.Refills;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.internal.spark.statement.WriteSources;
import java.util.Collections;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;

/**
 * Tells a write what its own application has deleted before it. The daemon may then let the write
 * publish its rows again although its key is used. See docs/decisions/0089.
 */
public final class OwnDeletions {
  private static final DeletionHistory HISTORY = History.OF_DRIVER.deletions;

  private OwnDeletions() {}

  /** Whether the application has deleted the old data, so that a refusal would leave none. */
  public static boolean precede(Path destination, boolean isAppend, Configuration conf) {
    return HISTORY.isRefill(
        placeOf(destination, conf), session(), IdempotencyKey.of(conf), isAppend);
  }

  /** Call this on the driver, before anything checks the key of the running write. */
  public static void beforeWrite(Path destination, Configuration conf) {
    beforeWrite(destination, isAppend(conf), conf);
  }

  static void beforeWrite(Path destination, boolean isAppend, Configuration conf) {
    if (precede(destination, isAppend, conf)) {
      IdempotencyKey.waiveRefusals(destination, conf);
    }
  }

  /** Returns true unless the running write is known to leave no old row beside its own. */
  private static boolean isAppend(Configuration conf) {
    HiveInsert hive = new HiveInsert(conf);
    if (hive.isBridged() && hive.isOverwrite()) {
      return false;
    }
    if (session() == null) {
      return true;
    }
    RunningStatement statement = new RunningStatement(session());
    return !NewTables.hasOverwriteMode(statement) && (statement.writes().isEmpty()
        || statement.writes().stream().anyMatch(write -> write.mode() == SaveMode.Append));
  }

  /** Records that the daemon has set up the running write. Call it before the first task. */
  static void started(Path destination, RunningWrite running, Configuration conf) {
    Write write = writeOf(destination, running, conf);
    HISTORY.started(write);
    Refills.checkRewrite(HISTORY, write, conf);
  }

  /** Records that the running statement has written the destination. */
  public static void written(Path destination, RunningWrite running, Configuration conf) {
    Write write = writeOf(destination, running, conf);
    // The intent counts even if no table existed, because a rerun of the statement deletes rows.
    if (write.session != null && mayDelete(conf)
        && NewTables.replacesOldRows(new RunningStatement(session()))) {
      HISTORY.overwritten(
          write, Collections.singleton(write.destination), Kind.INTENDED, System.nanoTime());
    }
    HISTORY.written(write);
  }

  /** Records that the running statement has replaced directories. */
  public static void overwritten(
      Path destination, Set<Path> directories, long nanos, Configuration conf) {
    if (mayDelete(conf)) {
      boolean isNew = session() != null && NewTables.onlyCreates(new RunningStatement(session()));
      HISTORY.overwritten(new Write(destination, session(), sources()), directories,
          isNew ? Kind.NEW_TABLE : Kind.DELETED, nanos);
    }
  }

  /**
   * Only an overwrite without a key frees earlier keys. A rerun skips an overwrite with a key, and
   * the late retry of an earlier overwrite must not replace its rows.
   */
  private static boolean mayDelete(Configuration conf) {
    return IdempotencyKey.of(conf) == null && isOn(conf);
  }

  /** Whether the application's drops and truncations are recorded. */
  public static boolean areRecorded(Configuration conf) {
    return !conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty() && SparkRule.OWN_DELETIONS.applies(
        conf, "A keyed write fails after its application has deleted the first run's data");
  }

  static boolean isOn(Configuration conf) {
    return !conf.getTrimmed(ConfKeys.SPARK_OWN_DELETIONS, "").equalsIgnoreCase("false");
  }

  private static Write writeOf(Path destination, RunningWrite running, Configuration conf) {
    Write write = new Write(placeOf(destination, conf), session(), sources());
    write.id = running.idInNames(conf);
    write.key = IdempotencyKey.given(conf);
    write.isRerun = running.isRerun;
    write.createsTable = write.isRerun && NewTables.fillsNewTable(new RunningStatement(session()));
    write.addedRows = running.addedRows;
    write.startMillis = running.startMillis;
    return write;
  }

  /** Spark names Hive's staging directory as the destination of an insert. */
  private static Path placeOf(Path destination, Configuration conf) {
    HiveInsert hive = new HiveInsert(conf);
    if (hive.isBridged()) {
      return hive.directory();
    }
    Path path = Destination.qualify(destination, conf);
    return Destination.isHivesName(path) ? path.getParent().getParent() : path;
  }

  /** Returns null if the thread has no session, or the application has no Spark SQL. */
  private static SparkSession session() {
    try {
      return SparkSession.getActiveSession().getOrElse(() -> null);
    } catch (LinkageError e) {
      return null;
    }
  }

  private static WriteSources sources() {
    if (session() != null && !History.OF_DRIVER.reads.isRecorded(session())) {
      History.OF_DRIVER.reads.missedReads();
    }
    return WriteSources.of(session());
  }
}

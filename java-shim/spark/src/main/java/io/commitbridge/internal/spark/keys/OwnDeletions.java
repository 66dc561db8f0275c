package io.commitbridge.internal.spark.keys;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.DeletionHistory;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.util.Collections;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;

/** Records an application's overwrites, and spares them a refusal after its own deletions. */
public final class OwnDeletions {
  private static final DeletionHistory HISTORY = History.OF_DRIVER.deletions;

  private OwnDeletions() {}

  /** Whether the application has deleted the old data, so that a refusal would leave none. */
  public static boolean precede(Path destination, boolean isAppend, Configuration conf) {
    Path place = placeOf(destination, conf);
    return isAppend
        ? HISTORY.isEmptied(place) : HISTORY.awaitsRefill(place, IdempotencyKey.of(conf));
  }

  /** Call this on the driver, before anything checks the key of the running write. */
  public static void beforeWrite(Path destination, Configuration conf) {
    beforeWrite(destination, isAppend(conf), conf);
  }

  static void beforeWrite(Path destination, boolean isAppend, Configuration conf) {
    // An append without its key would double its rows in a rerun.
    if (!isAppend && precede(destination, false, conf)) {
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
    if (statement.overwritesTable()) {
      return false;
    }
    LogicalPlan plan = statement.plan();
    // Only an overwrite sets one of the flags of Hive's commands.
    if (plan != null && plan.nodeName().startsWith("InsertIntoHive")) {
      return !plan.productIterator().contains(true);
    }
    return statement.writes().isEmpty()
        || statement.writes().stream().anyMatch(write -> write.mode() == SaveMode.Append);
  }

  /** Records that the running statement has written the destination. */
  public static void written(Path destination, RunningWrite running, Configuration conf) {
    // With the committer classes Spark deletes, and after Hive's staging directory Hive does. The
    // commit does not know which partitions those replace.
    boolean isLeftToOthers = running.id == null
        || Destination.isHivesName(destination) && !new HiveInsert(conf).isBridged();
    if (isLeftToOthers && !isAppend(conf)) {
      Path table = placeOf(destination, conf);
      overwritten(table, Collections.singleton(table), System.nanoTime(), conf);
    }
    if (IdempotencyKey.of(conf) != null) {
      HISTORY.used(placeOf(destination, conf), IdempotencyKey.of(conf));
    }
    if (running.addedRows) {
      HISTORY.filled(placeOf(destination, conf), IdempotencyKey.given(conf));
    }
  }

  /**
   * Records that the running statement has replaced directories. An overwrite with a key is no
   * deletion, because the late retry of an earlier overwrite must not replace its rows.
   */
  public static void overwritten(
      Path destination, Set<Path> directories, long nanos, Configuration conf) {
    if (IdempotencyKey.of(conf) == null && !KeepNewFiles.isSet(conf) && isOn(conf)) {
      for (Path directory : directories) {
        HISTORY.add(new Deletion(destination, directory, Kind.DELETED, session(), nanos));
      }
    }
  }

  /** Whether the application's drops and truncations are recorded. */
  public static boolean areRecorded(Configuration conf) {
    return !conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty() && SparkRule.OWN_DELETIONS.applies(
        conf, "A keyed write fails after its application has deleted the first run's data");
  }

  static boolean isOn(Configuration conf) {
    return !conf.getTrimmed(ConfKeys.SPARK_OWN_DELETIONS, "").equalsIgnoreCase("false");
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
}

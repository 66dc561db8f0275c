package io.commitbridge.internal.spark.backfills;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Values;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;

/** The setting {@link ConfKeys#SPARK_GUARD_OVERWRITES}. */
public final class OverwriteGuard {
  private static final String MODE = "partitionOverwriteMode";

  private OverwriteGuard() {}

  /** Whether the running write is an overwrite that must not empty a partition. */
  public static boolean applies(SparkSession session, Path destination, Configuration conf) {
    RunningStatement statement = new RunningStatement(session);
    if (!Values.flag(conf, ConfKeys.SPARK_GUARD_OVERWRITES, false) || statement.overwritesTable()) {
      return false;
    }
    if (conf.getBoolean(HiveInsert.OVERWRITES_DIRECTORY, false)) {
      return !isStatic(session, "");
    }
    return statement.writesTo(destination, conf).stream().anyMatch(
        write -> write.mode() == SaveMode.Overwrite && !isMeantToEmpty(session, write));
  }

  private static boolean isMeantToEmpty(
      SparkSession session, InsertIntoHadoopFsRelationCommand write) {
    // A clause without values, as in PARTITION (day), is how Hive spells a dynamic overwrite.
    return !write.staticPartitions().isEmpty() || isStatic(
        session, CaseInsensitiveMap$.MODULE$.apply(write.options()).get(MODE).getOrElse(() -> ""));
  }

  /** Spark's default is static too, but says nothing about what the author means. */
  private static boolean isStatic(SparkSession session, String option) {
    String key = "spark.sql.sources." + MODE;
    return option.isEmpty() && Catalogs.state(session).conf().contains(key)
        ? session.conf().get(key).trim().equalsIgnoreCase("static")
        : option.equalsIgnoreCase("static");
  }
}

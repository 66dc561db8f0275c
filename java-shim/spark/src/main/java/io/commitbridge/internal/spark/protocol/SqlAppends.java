package io.commitbridge.internal.spark.protocol;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.GuardedAppend;
import io.commitbridge.internal.engine.StagingCommitter;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.slf4j.LoggerFactory;
import scala.Option;

/** Finds what the DataFrame or SQL write that this thread runs must not append to. */
public final class SqlAppends {
  private SqlAppends() {}

  /** Returns null if the write needs no guard. */
  public static GuardedAppend guardOf(Path path, Configuration conf) {
    Path destination = Destination.qualify(path, conf);
    // For a Hive insert, S3A's committer sees only Hive's new staging directory.
    if (StagingCommitter.of(destination, conf) == null || new HiveInsert(conf).isBridged()
        || Destination.isHivesName(destination)) {
      return null;
    }
    try {
      InsertIntoHadoopFsRelationCommand write = commandOf(path);
      if (write != null) {
        return write.mode() != SaveMode.Append ? null : GuardedAppend.of(destination, conf,
            write.catalogTable().isDefined() ? GuardedAppend.Kind.TABLE : GuardedAppend.Kind.PATH,
            !SparkMethod.PARTITION_COLUMNS.list(write).isEmpty());
      }
    } catch (UnknownSparkException | LinkageError e) {
      LoggerFactory.getLogger(SqlAppends.class)
          .debug("The command that writes to {} is unknown: {}", path, e.toString());
    }
    return GuardedAppend.of(destination, conf, GuardedAppend.Kind.PATH, true);
  }

  /** Does for the committer classes what the rule for save modes does for the commit protocol. */
  public static boolean needsNewDirectory(Path path, Configuration conf) {
    InsertIntoHadoopFsRelationCommand write = conf.get(ConfKeys.CONFLICT_MODE) == null
        && SparkRule.SAVE_MODES.obstacle(conf) == null ? commandOf(path) : null;
    SaveMode mode = write == null ? null : write.mode();
    conf.setBoolean(ConfKeys.INTERNAL_YIELDS, mode == SaveMode.Ignore);
    return mode == SaveMode.Ignore || mode == SaveMode.ErrorIfExists;
  }

  private static InsertIntoHadoopFsRelationCommand commandOf(Path path) {
    Option<SparkSession> session = SparkSession.getActiveSession();
    List<InsertIntoHadoopFsRelationCommand> writes =
        session.isEmpty() ? Collections.emptyList() : new RunningStatement(session.get()).writes();
    writes.removeIf(write -> !write.outputPath().equals(path));
    return writes.size() == 1 ? writes.get(0) : null;
  }
}

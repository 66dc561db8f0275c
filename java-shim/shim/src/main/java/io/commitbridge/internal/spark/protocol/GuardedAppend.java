package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.FailedCommit;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.StagingCommitter;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.setup.S3aProtocol;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import scala.Option;

/**
 * An append that must fail where the displaced {@link StagingCommitter} would have deleted data or
 * failed. See docs/decisions/0114.
 */
final class GuardedAppend {
  private final Path destination;
  private final StagingCommitter committer;
  private final boolean hasAppendMode;
  private final boolean isTable;
  private final boolean coversPartitions;

  /** A write whose command is unknown is taken for an append by path with partitions. */
  private GuardedAppend(
      Path destination, StagingCommitter committer, InsertIntoHadoopFsRelationCommand write) {
    this.destination = destination;
    this.committer = committer;
    hasAppendMode = write == null || write.mode() == SaveMode.Append;
    isTable = write != null && write.catalogTable().isDefined();
    coversPartitions = committer.isPartitioned()
        && (write == null || !SparkMethod.PARTITION_COLUMNS.list(write).isEmpty());
  }

  /** Returns the guard of a write that replaces nothing, or null if the write needs none. */
  static GuardedAppend of(String path, Configuration conf) throws IOException {
    Path destination = Destination.qualify(new Path(path), conf);
    StagingCommitter committer = StagingCommitter.of(destination, conf);
    // For a Hive insert, S3A's committer sees only Hive's new staging directory.
    if (committer == null || new HiveInsert(conf).isBridged()
        || Destination.isHivesName(destination)) {
      return null;
    }
    GuardedAppend append;
    try {
      append = new GuardedAppend(destination, committer, commandOf(path));
    } catch (UnknownSparkException | LinkageError e) {
      append = new GuardedAppend(destination, committer, null);
    }
    if (!append.mayConflict()) {
      return null;
    }
    if (S3aProtocol.isDisplaced(conf)) {
      // The daemon refuses a file at the destination's name only for a plain append.
      return isFile(destination, conf) ? null : append;
    }
    committer.warn(destination, append.howToReplace());
    return null;
  }

  private static boolean isFile(Path destination, Configuration conf) throws IOException {
    try {
      return destination.getFileSystem(conf).getFileStatus(destination).isFile();
    } catch (FileNotFoundException e) {
      return false;
    }
  }

  private static InsertIntoHadoopFsRelationCommand commandOf(String path) {
    Option<SparkSession> session = SparkSession.getActiveSession();
    List<InsertIntoHadoopFsRelationCommand> writes =
        session.isEmpty() ? Collections.emptyList() : new RunningStatement(session.get()).writes();
    writes.removeIf(write -> !write.outputPath().toString().equals(path));
    return writes.size() == 1 ? writes.get(0) : null;
  }

  /** Without partitions, the partitioned committer replaces the whole table but never fails. */
  private boolean mayConflict() {
    return hasAppendMode
        && (coversPartitions || !committer.isPartitioned() || committer.replaces());
  }

  void apply(JobOptions.Builder options) {
    options.setConflictMode(ConflictMode.CONFLICT_MODE_FAIL).setConflictScope(coversPartitions
        ? ConflictScope.CONFLICT_SCOPE_PARTITIONS : ConflictScope.CONFLICT_SCOPE_DESTINATION);
  }

  /** Returns the error to throw for a failed commit. */
  IOException explain(IOException error) {
    if (!FailedCommit.reason(error).equals("DESTINATION_EXISTS")) {
      return error;
    }
    String key = ConfKeys.CONFLICT_MODE;
    return new CommitbridgeException("DESTINATION_EXISTS", "The append to " + destination
        + " was refused and has changed nothing, because "
        + (coversPartitions ? "a partition that it writes" : "the directory") + " has data already."
        + " The job sets " + committer + ", under which it would "
        + (committer.replaces() ? "delete that data" : "fail too") + ". " + howToReplace()
        + (coversPartitions ? ". Do not set " + key + "=replace, which replaces the table" : "")
        + ". If the job is meant to append, "
        + (isTable ? "run SET `" + key + "`=append before this write, and RESET that key after it"
            : "add .option(\"" + key + "\", \"append\") to this write"), error);
  }

  private String howToReplace() {
    String start = coversPartitions
        ? "To replace the partitions that get new rows, " : "To replace all old data, ";
    String mode = coversPartitions ? "dynamic" : "static";
    return start + (isTable
        ? "set spark.sql.sources.partitionOverwriteMode=" + mode + ", and use INSERT OVERWRITE or"
            + " insertInto with the mode overwrite once the table exists. Unlike saveAsTable, both"
            + " match columns by position, so first call df.select(spark.table(NAME).columns)"
        : "write with .mode(\"overwrite\").option(\"partitionOverwriteMode\", \"" + mode + "\")");
  }
}

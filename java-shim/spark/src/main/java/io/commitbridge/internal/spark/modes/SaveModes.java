package io.commitbridge.internal.spark.modes;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.apache.spark.internal.io.FileCommitProtocol;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.command.InsertIntoDataSourceDirCommand;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Makes the commit enforce the save mode of a file source write. Spark applies the mode before the
 * job, and treats every write to a missing directory as an append. The directory stays missing
 * until the commit, so two such writes could otherwise both publish their rows.
 */
public final class SaveModes {
  private static final Logger LOG = LoggerFactory.getLogger(SaveModes.class);

  private SaveModes() {}

  /**
   * Passes the running write's mode to its job, unless the user has chosen a conflict mode. Call it
   * before the job is set up.
   *
   * @param path the destination, as Spark gave it to the commit protocol
   */
  public static void passTo(
      FileCommitProtocol job, RunningWrite running, String path, Configuration conf) {
    try {
      Option<SparkSession> session = SparkSession.getActiveSession();
      if (session.isDefined() && conf.get(ConfKeys.CONFLICT_MODE) == null) {
        passTo(job, running, path, conf, new RunningStatement(session.get()));
      }
    } catch (UnknownSparkException | LinkageError e) {
      LOG.debug("The save mode of the write to {} is unknown: {}", path, e.toString());
    }
  }

  private static void passTo(FileCommitProtocol job, RunningWrite running, String path,
      Configuration conf, RunningStatement statement) {
    if (conf.getBoolean(HiveInsert.OVERWRITES_DIRECTORY, false)) {
      job.deleteWithJob(null, Destination.qualify(new Path(path), conf), true);
      return;
    }
    List<InsertIntoHadoopFsRelationCommand> writes = statement.writes();
    writes.removeIf(write -> !write.outputPath().toString().equals(path));
    // If a multi-insert writes one table twice, nothing tells which of the inserts this job is.
    if (writes.size() != 1) {
      return;
    }
    InsertIntoHadoopFsRelationCommand write = writes.get(0);
    boolean isOverwrite = write.mode() == SaveMode.Overwrite && !write.dynamicPartitionOverwrite();
    if (write.mode() == SaveMode.ErrorIfExists || isOverwrite && mayCreateTable(write, statement)) {
      // The job ignores this key if Spark has found a directory to overwrite.
      conf.set(ConfKeys.CONFLICT_MODE, "fail");
      running.mayCreateTable = isOverwrite;
    } else if (write.mode() == SaveMode.Ignore) {
      conf.setBoolean(ConfKeys.INTERNAL_YIELDS, true);
    } else if (isOverwrite) {
      List<String> partition = staticPartition(write);
      // With a segment missing, the commit would replace other partitions too.
      if (partition.size() == write.staticPartitions().size()) {
        Path table = Destination.qualify(write.outputPath(), conf);
        job.deleteWithJob(null,
            partition.isEmpty() ? table : new Path(table, String.join("/", partition)), true);
      }
    }
  }

  /**
   * CREATE TABLE AS SELECT and saveAsTable write a new table with a nested overwrite, whatever
   * their own mode. The slower of two such statements fails when it creates the table, so it must
   * not have replaced the other's rows by then.
   */
  private static boolean mayCreateTable(
      InsertIntoHadoopFsRelationCommand write, RunningStatement statement) {
    return isNested() && write.catalogTable().isEmpty()
        && write.staticPartitions().isEmpty()
        && !(statement.root() instanceof InsertIntoDataSourceDirCommand);
  }

  /**
   * Whether another statement has started the running one. Spark 3.3 has no root id, and each rule
   * whose classes name that key is off there. So no class that other rules use may name the key.
   */
  private static boolean isNested() {
    SparkContext context = SparkSession.active().sparkContext();
    return !Objects.equals(context.getLocalProperty(SQLExecution.EXECUTION_ID_KEY()),
        context.getLocalProperty(SQLExecution.EXECUTION_ROOT_ID_KEY()));
  }

  /** Returns the directory names of the partition columns whose values the statement gives. */
  private static List<String> staticPartition(InsertIntoHadoopFsRelationCommand write) {
    List<String> segments = new ArrayList<>();
    for (Attribute attribute : SparkMethod.PARTITION_COLUMNS.<Attribute>list(write)) {
      String column = attribute.name();
      Option<String> value = write.staticPartitions().get(column);
      if (value.isDefined()) {
        segments.add(ExternalCatalogUtils.getPartitionPathString(column, value.get()));
      }
    }
    return segments;
  }
}

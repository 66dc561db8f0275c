package io.commitbridge.internal.spark.statement;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.SparkCommand;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import scala.Option;
import scala.runtime.BoxedUnit;

/** The statement that the current thread of the driver executes. */
public final class RunningStatement {
  /** The write option that lists the statement's own options, which no stored option overrides. */
  public static final String OWN_OPTIONS = "commitbridge.internal.statement-options";

  private final String id;
  private final SparkSession session;

  /** Reads the execution ids that Spark has set for this thread. */
  public RunningStatement(SparkSession session) {
    id = session.sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY());
    this.session = session;
  }

  /** Returns the statement's file source writes. Spark 4 runs a multi-insert as one statement. */
  public List<InsertIntoHadoopFsRelationCommand> writes() {
    List<InsertIntoHadoopFsRelationCommand> writes = new ArrayList<>();
    LogicalPlan statement = planOf(id);
    if (statement != null) {
      statement.foreach(plan -> {
        if (plan instanceof InsertIntoHadoopFsRelationCommand) {
          writes.add((InsertIntoHadoopFsRelationCommand) plan);
        }
        return BoxedUnit.UNIT;
      });
    }
    return writes;
  }

  /** Returns those of the statement's file source writes that have this qualified destination. */
  public List<InsertIntoHadoopFsRelationCommand> writesTo(Path destination, Configuration conf) {
    List<InsertIntoHadoopFsRelationCommand> writes = writes();
    writes.removeIf(write -> !Destination.qualify(write.outputPath(), conf).equals(destination));
    return writes;
  }

  /** Whether the statement writes with a FileFormat that is not part of Spark. */
  public boolean hasCustomFormat() {
    return writes().stream().anyMatch(
        write -> !write.fileFormat().getClass().getName().startsWith("org.apache.spark.sql."));
  }

  /** Whether this thread runs a statement. */
  public static boolean exists() {
    Option<SparkSession> session = SparkSession.getActiveSession();
    return session.isDefined() && new RunningStatement(session.get()).id != null;
  }

  /** Returns false for a write by path, a stream's batch, or if this thread runs no statement. */
  public static boolean mayUpdateCatalog() {
    Option<SparkSession> session = SparkSession.getActiveSession();
    RunningStatement statement = session.isEmpty() ? null : new RunningStatement(session.get());
    LogicalPlan plan = statement == null ? null : statement.plan();
    if (plan instanceof InsertIntoHadoopFsRelationCommand && plan == statement.root()) {
      return ((InsertIntoHadoopFsRelationCommand) plan).catalogTable().isDefined();
    }
    // CREATE TABLE AS SELECT writes by path in a nested statement, and then creates the table.
    return plan != null && plan.find(node -> node instanceof Command).isDefined();
  }

  /** Returns the statement's plan, or null if Spark has none. */
  public LogicalPlan plan() {
    return planOf(id);
  }

  /** Returns the statement's execution, or null if Spark has none. */
  public QueryExecution execution() {
    return id == null ? null : SQLExecution.getQueryExecution(Long.parseLong(id));
  }

  /** Returns the plan of the outermost statement, or null if Spark no longer has it. */
  public LogicalPlan root() {
    // The key is spelled out for Spark 3.3, which has no root id.
    String root = session.sparkContext().getLocalProperty("spark.sql.execution.root.id");
    return planOf(root == null ? id : root);
  }

  /** Whether the outermost statement is a {@code saveAsTable} that drops its table, if any. */
  public boolean overwritesTable() {
    LogicalPlan root = root();
    return (SparkCommand.CREATE_AS_SELECT.is(root) || SparkCommand.HIVE_AS_SELECT.is(root)
        || SparkCommand.SAVE_AS_TABLE.is(root))
        && root.productIterator().contains(SaveMode.Overwrite);
  }

  /** Returns the ID of the streaming query that this thread runs, or null. */
  public static String streamId(SparkSession session) {
    return session.sparkContext().getLocalProperty("sql.streaming.queryId");
  }

  private static LogicalPlan planOf(String executionId) {
    QueryExecution execution =
        executionId == null ? null : SQLExecution.getQueryExecution(Long.parseLong(executionId));
    return execution == null ? null : execution.analyzed();
  }
}

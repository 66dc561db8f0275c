package io.commitbridge.internal.rules;

import java.util.Collections;
import java.util.List;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNode;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.command.CreateDataSourceTableAsSelectCommand;
import org.apache.spark.sql.execution.command.RunnableCommand;
import scala.collection.immutable.List$;
import scala.collection.immutable.Seq;

/**
 * Plans an overwriting {@code saveAsTable} as a {@link ReplacedTable}. Spark has a command for it
 * since 4.1. Earlier versions drop the table before they plan anything.
 */
public final class SaveAsTableStrategy {
  private SaveAsTableStrategy() {}

  /** An empty result leaves the planning to Spark. */
  static List<SparkPlan> plan(SparkSession session, LogicalPlan command)
      throws ReflectiveOperationException {
    return planIf(new ReplacedTable(session, (RunnableCommand) command).isBridged(), command);
  }

  /** Plans the CreateDataSourceTableAsSelectCommand that {@link ReplacedTable} has submitted. */
  static List<SparkPlan> planNested(LogicalPlan command) {
    return planIf(ReplacedTable.current() != null, command);
  }

  private static List<SparkPlan> planIf(boolean isBridged, LogicalPlan command) {
    return isBridged ? Collections.singletonList(new Execution((RunnableCommand) command))
        : Collections.emptyList();
  }

  /** The physical plan, in the forms of both Scalas. Java cannot extend ExecutedCommandExec. */
  public static final class Execution extends SparkPlan {
    private static final long serialVersionUID = 1L;

    private final transient RunnableCommand command;

    /** Public for Spark, which copies plans. */
    public Execution(RunnableCommand command) {
      this.command = command;
    }

    /** What Spark calls for a command. */
    @Override
    public InternalRow[] executeCollect() {
      try {
        if (command instanceof CreateDataSourceTableAsSelectCommand) {
          ReplacedTable.current().overwrite((CreateDataSourceTableAsSelectCommand) command);
        } else {
          new ReplacedTable(Catalogs.activeSession(), command).replace();
        }
        return new InternalRow[0];
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("saveAsTable failed because Commitbridge does not know this"
            + " version of Spark. Check the table, and overwrite it with insertInto instead", e);
      }
    }

    @Override
    public RDD<InternalRow> doExecute() {
      throw new UnsupportedOperationException("This command supports only executeCollect");
    }

    @Override
    public String nodeName() {
      return "Execute " + ((LogicalPlan) command).nodeName();
    }

    @Override
    public Seq<Attribute> output() {
      return List$.MODULE$.empty();
    }

    @Override
    public Seq<SparkPlan> children() {
      return List$.MODULE$.empty();
    }

    @Override
    public SparkPlan withNewChildrenInternal(scala.collection.IndexedSeq<SparkPlan> children) {
      return this;
    }

    /** The same for Scala 2.13. */
    public TreeNode<SparkPlan> withNewChildrenInternal(
        scala.collection.immutable.IndexedSeq<SparkPlan> children) {
      return this;
    }

    @Override
    public int productArity() {
      return 1;
    }

    @Override
    public Object productElement(int index) {
      return command;
    }

    @Override
    public boolean canEqual(Object other) {
      return other instanceof Execution;
    }
  }
}

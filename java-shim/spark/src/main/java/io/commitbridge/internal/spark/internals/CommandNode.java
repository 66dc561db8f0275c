package io.commitbridge.internal.spark.internals;

import java.util.Collections;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNode;
import org.apache.spark.sql.execution.PlanLater;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.command.ExecutedCommandExec;
import org.apache.spark.sql.execution.command.RunnableCommand;
import scala.collection.immutable.List;
import scala.collection.immutable.List$;
import scala.collection.immutable.Seq;
import scala.reflect.ClassTag$;

/**
 * The physical plan of a command that returns no rows. It has the methods that Scala 2.12 and 2.13
 * each require. Spark's own class for this, ExecutedCommandExec, cannot be extended in Java.
 */
public final class CommandNode extends SparkPlan {
  private static final long serialVersionUID = 1L;

  private final transient LogicalPlan command;
  private final transient Runnable action;
  private boolean hasRun;

  private CommandNode(LogicalPlan command, Runnable action) {
    this.command = command;
    this.action = action;
  }

  /** Returns a plan that shows the command and runs the action. */
  public static java.util.List<SparkPlan> plan(LogicalPlan command, Runnable action) {
    return Collections.singletonList(new CommandNode(command, action));
  }

  /** Spark's own version would call a constructor that takes only the command. */
  @Override
  public SparkPlan clone() {
    return new CommandNode(command, action);
  }

  /** Spark runs a command through this method, and may call it more than once. */
  @Override
  public synchronized InternalRow[] executeCollect() {
    try {
      if (!hasRun) {
        action.run();
        hasRun = true;
      }
      return new InternalRow[0];
    } catch (UnknownSparkException e) {
      throw new IllegalStateException(command.nodeName() + " failed because"
          + " Commitbridge does not know this version of Spark. Check the table, and turn off the"
          + " rule for this command", e);
    }
  }

  @Override
  public RDD<InternalRow> doExecute() {
    executeCollect();
    return sparkContext().emptyRDD(ClassTag$.MODULE$.apply(InternalRow.class));
  }

  @Override
  public String nodeName() {
    return "Execute " + command.nodeName();
  }

  @Override
  public String toJSON() {
    return asSparksNode().toJSON();
  }

  @Override
  public String prettyJson() {
    return asSparksNode().prettyJson();
  }

  /**
   * Spark calls this for a node inside another plan. Its own version needs Scala's reflection,
   * which fails for a Java class.
   */
  @Override
  @SuppressWarnings({"rawtypes", "unchecked"})
  public List jsonFields() {
    return asSparksNode().jsonFields();
  }

  /** In Spark 3.3, a command that creates a table has its query as a child. */
  private SparkPlan asSparksNode() {
    return command instanceof RunnableCommand
        ? new ExecutedCommandExec((RunnableCommand) command) : new PlanLater(command);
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

  /** Scala 2.13 has another signature for the method above. */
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
    return getClass().isInstance(other);
  }
}

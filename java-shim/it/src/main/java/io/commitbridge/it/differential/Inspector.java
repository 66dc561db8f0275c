package io.commitbridge.it.differential;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.util.QueryExecutionListener;
import scala.Some;
import scala.runtime.AbstractFunction1;
import scala.runtime.BoxedUnit;

/**
 * A session extension that looks at commands as access control and lineage tools do. Its optimizer
 * rule and its listener report each command with its tables, and the rule can deny a command.
 */
public final class Inspector extends AbstractFunction1<SparkSessionExtensions, BoxedUnit> {
  /** Null between statements. Only one program runs at a time. */
  private static volatile Watch current;

  @Override
  public BoxedUnit apply(SparkSessionExtensions extensions) {
    extensions.injectOptimizerRule(session -> new Check());
    return BoxedUnit.UNIT;
  }

  private static final class Check extends Rule<LogicalPlan> {
    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      Watch watch = current;
      if (watch != null) {
        watch.record("rule", plan);
        if (!watch.denied.isEmpty()
            && plan.find(node -> node.nodeName().contains(watch.denied)).isDefined()) {
          throw new SecurityException("The rule denies " + watch.denied);
        }
      }
      return plan;
    }
  }

  /** Inspects one statement, and reports what it saw when it is closed. */
  static final class Watch implements QueryExecutionListener, AutoCloseable {
    private final SparkSession spark;
    private final String denied;
    private final Consumer<String> report;
    private final Set<String> seen = new ConcurrentSkipListSet<>();

    /** The rule denies the commands whose name contains the text, unless that is empty. */
    Watch(SparkSession spark, String denied, Consumer<String> report) throws TimeoutException {
      this.spark = spark;
      this.denied = denied;
      this.report = report;
      awaitEvents();
      spark.listenerManager().register(this);
      current = this;
    }

    @Override
    public void onSuccess(String action, QueryExecution execution, long nanos) {
      record("analyzed", execution.analyzed());
      record("optimized", execution.optimizedPlan());
    }

    @Override
    public void onFailure(String action, QueryExecution execution, Exception error) {}

    /** Plain queries are left out, because Spark also plans them to refill its cache. */
    private void record(String stage, LogicalPlan plan) {
      if (plan.find(node -> node instanceof Command).isDefined()) {
        plan.foreach(node -> {
          if (node instanceof Command || node.nodeName().matches("(Logical|HiveTable)Relation")) {
            seen.add(stage + " " + describe(node));
          }
          return BoxedUnit.UNIT;
        });
      }
    }

    private void awaitEvents() throws TimeoutException {
      spark.sparkContext().listenerBus().waitUntilEmpty(240_000);
    }

    @Override
    public void close() throws TimeoutException {
      current = null;
      awaitEvents();
      spark.listenerManager().unregister(this);
      seen.forEach(report);
    }
  }

  private static String describe(LogicalPlan node) {
    StringBuilder text = new StringBuilder(node.nodeName());
    for (int i = 0; i < node.productArity(); i++) {
      Object field = node.productElement(i);
      Object value = field instanceof Some ? ((Some<?>) field).get() : field;
      if (value instanceof CatalogTable) {
        text.append(' ').append(((CatalogTable) value).identifier());
      } else if (value instanceof CatalogStorageFormat) {
        text.append(' ').append(((CatalogStorageFormat) value).locationUri());
      } else if (value instanceof TableIdentifier || value instanceof Path
          || value instanceof SaveMode || value instanceof Boolean) {
        text.append(' ').append(value);
      }
    }
    return text.toString();
  }
}

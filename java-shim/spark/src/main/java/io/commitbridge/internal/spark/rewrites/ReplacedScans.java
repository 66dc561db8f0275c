package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanFilters;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.adaptive.AdaptiveSparkPlanExec;
import org.apache.spark.sql.execution.columnar.InMemoryRelation;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2ScanRelation;
import org.apache.spark.sql.execution.datasources.v2.FileScan;
import org.apache.spark.sql.internal.SQLConf;

/**
 * Tells whether a query may read files that its write replaces, if no listing shows it. A scan
 * counts unless the optimizer has removed it, or its partition filters rule those files out.
 */
final class ReplacedScans {
  private final Place destination;
  private final Places replaced;
  private boolean hasFileScan;
  private boolean hasHiveScan;

  ReplacedScans(QueryExecution query, Place destination, Places replaced) {
    this.destination = destination;
    this.replaced = replaced;
    List<LogicalPlan> plans = new ArrayList<>(Arrays.asList(query.optimizedPlan()));
    for (int i = 0; i < plans.size(); i++) {
      for (LogicalPlan node : Plans.nodes(plans.get(i))) {
        if (node instanceof InMemoryRelation) {
          LogicalPlan cached = logicalPlanOf(((InMemoryRelation) node).cachedPlan());
          LogicalPlan input = cached == null ? query.analyzed() : cached;
          if (plans.stream().noneMatch(plan -> plan == input)) {
            plans.add(input);
          }
        }
      }
      visit(plans.get(i), new ArrayList<>());
    }
  }

  boolean hasFileScan() {
    return hasFileScan;
  }

  boolean hasHiveScan() {
    return hasHiveScan;
  }

  /** Returns the optimized plan from which Spark has made a physical one, or null. */
  private static LogicalPlan logicalPlanOf(SparkPlan plan) {
    if (plan instanceof AdaptiveSparkPlanExec) {
      return logicalPlanOf(((AdaptiveSparkPlanExec) plan).inputPlan());
    }
    List<SparkPlan> children = SparkMethod.CHILDREN.list(plan);
    return plan.logicalLink().isDefined() ? plan.logicalLink().get()
        : children.size() == 1 ? logicalPlanOf(children.get(0)) : null;
  }

  /** The conditions are those of a filter directly above the node. */
  private void visit(LogicalPlan node, List<Expression> conditions) {
    if (Plans.fileSource(node) != null) {
      hasFileScan |= mayRead(Plans.fileSource(node).location(), conditions);
    } else if (node instanceof HiveTableRelation) {
      hasHiveScan |= mayRead((HiveTableRelation) node);
    } else if (node instanceof DataSourceV2ScanRelation) {
      Object scan = ((DataSourceV2ScanRelation) node).scan();
      hasFileScan |= scan instanceof FileScan
          && mayRead(((FileScan) scan).fileIndex(), SparkMethod.V2_PARTITION_FILTERS.list(scan));
    }
    SparkMethod.SUBQUERIES.<LogicalPlan>list(node).forEach(it -> visit(it, new ArrayList<>()));
    List<Expression> own = new ArrayList<>();
    if (node instanceof Filter) {
      ScanFilters.addConjuncts(((Filter) node).condition(), own);
    }
    SparkMethod.CHILDREN.<LogicalPlan>list(node).forEach(child -> visit(child, own));
  }

  private boolean mayRead(FileIndex index, List<Expression> conditions) {
    Places roots = new Places(Plans.roots(index));
    if (!roots.holds(destination) && !roots.overlaps(replaced)) {
      return false;
    }
    conditions.removeIf(each -> !each.deterministic());
    PartitionFilter filter = new PartitionFilter(
        ScanFilters.on(index.partitionSchema(), conditions),
        DateTimeUtils.getZoneId(SQLConf.get().sessionLocalTimeZone()));
    return roots.all().stream().anyMatch(replaced::holds)
        || replaced.all().stream().anyMatch(filter::accepts);
  }

  private boolean mayRead(HiveTableRelation scan) {
    return QueryReads.isNear(scan.tableMeta(), destination) && (scan.prunedPartitions().isEmpty()
        || ByName.<CatalogTablePartition>list(scan.prunedPartitions().get()).stream()
            .anyMatch(partition -> replaced.holds(Place.of(new Path(partition.location())))));
  }
}

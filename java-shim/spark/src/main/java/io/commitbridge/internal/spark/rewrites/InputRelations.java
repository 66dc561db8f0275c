package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.expressions.ScalarSubquery;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import scala.runtime.BoxedUnit;

/**
 * Tells which directories a query takes rows from. It needs the analyzed plan, because the
 * optimizer also turns EXISTS into a scalar subquery.
 */
final class InputRelations {
  final List<LogicalPlan> nodesOutsideFilterValues;
  private final Places scanned;
  private final Places givingRows;

  InputRelations(LogicalPlan query) {
    nodesOutsideFilterValues = nodesOutsideFilterValues(query);
    scanned = rootsOf(Plans.nodes(query));
    givingRows = rootsOf(nodesOutsideFilterValues);
  }

  /**
   * Whether the query scans these places, but only in uncorrelated scalar subqueries of filters, as
   * in {@code WHERE day >= (SELECT max(day) FROM t)}. None of their rows reaches the output.
   */
  boolean onlyFiltersBy(Places places) {
    return !takesRowsFrom(places) && scanned.overlaps(places);
  }

  boolean takesRowsFrom(Places places) {
    return givingRows.overlaps(places);
  }

  private static List<LogicalPlan> nodesOutsideFilterValues(LogicalPlan query) {
    Map<Long, LogicalPlan> unvisitedCtes = new HashMap<>();
    for (LogicalPlan node : Plans.nodes(query)) {
      if (node instanceof CTERelationDef) {
        unvisitedCtes.put(((CTERelationDef) node).id(), ((CTERelationDef) node).child());
      }
    }
    List<LogicalPlan> nodes = new ArrayList<>();
    Deque<LogicalPlan> pending = new ArrayDeque<>(Collections.singleton(query));
    while (!pending.isEmpty()) {
      LogicalPlan node = pending.pop();
      // A common table expression counts where the query uses it, and not where it is defined.
      if (node instanceof CTERelationRef) {
        LogicalPlan definition = unvisitedCtes.remove(((CTERelationRef) node).cteId());
        if (definition != null) {
          pending.add(definition);
        }
      } else if (!(node instanceof CTERelationDef)) {
        nodes.add(node);
        pending.addAll(SparkMethod.CHILDREN.list(node));
        pending.addAll(node instanceof Filter ? subqueriesExceptValues((Filter) node)
            : SparkMethod.SUBQUERIES.<LogicalPlan>list(node));
      }
    }
    return nodes;
  }

  private static List<LogicalPlan> subqueriesExceptValues(Filter filter) {
    List<LogicalPlan> subqueries = new ArrayList<>();
    filter.condition().foreach(part -> {
      boolean isValue =
          part instanceof ScalarSubquery && !SubqueryExpression.hasCorrelatedSubquery(part);
      if (part instanceof SubqueryExpression && !isValue) {
        subqueries.add(((SubqueryExpression) part).plan());
      }
      return BoxedUnit.UNIT;
    });
    return subqueries;
  }

  private static Places rootsOf(List<LogicalPlan> nodes) {
    List<Path> roots = new ArrayList<>();
    nodes.forEach(node -> ScanSource.of(node).ifPresent(source -> roots.addAll(source.roots)));
    return new Places(roots);
  }
}

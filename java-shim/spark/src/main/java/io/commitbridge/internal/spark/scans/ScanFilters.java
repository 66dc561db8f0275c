package io.commitbridge.internal.spark.scans;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Unevaluable;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.StructType;

/** Finds the conditions with which Spark will select the partitions of a scan. */
public final class ScanFilters {
  private ScanFilters() {}

  /** Returns the conditions of a scan's parent that can be evaluated without running a query. */
  public static List<Expression> of(LogicalPlan parent) {
    List<Expression> conditions = new ArrayList<>();
    if (parent instanceof Filter) {
      addConjuncts(((Filter) parent).condition(), conditions);
    }
    conditions.removeIf(each -> !each.deterministic() || each
        .find(part -> part instanceof Unevaluable && !(part instanceof Attribute)).isDefined());
    return conditions;
  }

  /** Returns the conditions that use only these columns. */
  public static List<Expression> on(StructType columns, List<Expression> conditions) {
    List<String> names = Arrays.asList(columns.fieldNames());
    return conditions.stream().filter(each -> each.find(part ->
        part instanceof Attribute && !names.contains(((Attribute) part).name())).isEmpty())
        .collect(Collectors.toList());
  }

  public static void addConjuncts(Expression condition, List<Expression> conjuncts) {
    if (condition instanceof And) {
      addConjuncts(((And) condition).left(), conjuncts);
      addConjuncts(((And) condition).right(), conjuncts);
    } else {
      conjuncts.add(condition);
    }
  }
}

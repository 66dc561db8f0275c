package io.commitbridge.internal.spark.scans;

import io.commitbridge.internal.engine.Place;
import java.time.ZoneId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.datasources.PartitioningUtils;
import org.apache.spark.sql.internal.SQLConf;
import scala.Function;
import scala.Function1;
import scala.Option;

/** Tells whether a scan would select a partition's directory, which need not exist. */
public final class PartitionFilter {
  private final List<Expression> conditions;
  private final ZoneId zone = DateTimeUtils.getZoneId(SQLConf.get().sessionLocalTimeZone());

  public PartitionFilter(ScanSource source) {
    conditions = source.filters;
  }

  /** Accepts every directory. */
  public PartitionFilter() {
    conditions = Collections.emptyList();
  }

  /** Returns false only if the values in the directory's path rule it out. */
  public boolean accepts(Place place) {
    Map<String, String> values = valuesIn(place);
    return conditions.stream().allMatch(condition -> mayHold(condition, values));
  }

  /** Whether the directory's path has all values that the conditions need. */
  public boolean decides(Place place) {
    Map<String, String> values = valuesIn(place);
    return conditions.stream().noneMatch(condition -> needsMoreThan(condition, values));
  }

  private Map<String, String> valuesIn(Place place) {
    Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String segment : conditions.isEmpty() ? new String[0] : place.toString().split("/")) {
      String[] parts = segment.split("=", 2);
      if (parts.length == 2) {
        values.put(ExternalCatalogUtils.unescapePathName(parts[0]), parts[1]);
      }
    }
    return values;
  }

  private static boolean needsMoreThan(Expression condition, Map<String, String> values) {
    return condition.find(part -> part instanceof Attribute
        && !values.containsKey(((Attribute) part).name())).isDefined();
  }

  private boolean mayHold(Expression condition, Map<String, String> values) {
    if (needsMoreThan(condition, values)) {
      return true;
    }
    Function1<Expression, Option<Expression>> bind = part -> Option.apply(
        part instanceof Attribute ? valueOf((Attribute) part, values) : null);
    try {
      return Boolean.TRUE.equals(condition.transformUp(Function.unlift(bind)).eval(null));
    } catch (Exception e) {
      // The value does not fit the column's type, or the user's function rejects it.
      return true;
    }
  }

  private Expression valueOf(Attribute column, Map<String, String> values) {
    return new Literal(PartitioningUtils.castPartValueToDesiredType(
        column.dataType(), values.get(column.name()), zone), column.dataType());
  }
}

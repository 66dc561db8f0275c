package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.PartitionFilter;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.ScalarSubquery;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LeafNode;
import org.apache.spark.sql.catalyst.plans.logical.LocalRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.adaptive.AdaptiveSparkPlanExec;
import org.apache.spark.sql.execution.columnar.InMemoryRelation;
import org.apache.spark.sql.execution.command.DataWritingCommand;
import scala.runtime.BoxedUnit;

/** Tells from which scans and RDDs a query takes rows. */
final class QueryInputs {
  private final QueryExecution query;
  /** The nodes outside the values of filters. */
  private final List<LogicalPlan> inputs = new ArrayList<>();
  private final Places scanned;
  private final Places givingRows;

  QueryInputs(QueryExecution query) {
    this.query = query;
    // This needs the analyzed plan, because the optimizer also turns EXISTS into a scalar subquery.
    List<LogicalPlan> nodes = Plans.nodes(query.analyzed());
    Map<Long, LogicalPlan> ctes = new HashMap<>();
    nodes.stream().filter(CTERelationDef.class::isInstance).map(CTERelationDef.class::cast)
        .forEach(definition -> ctes.put(definition.id(), definition.child()));
    addInputs(query.analyzed(), ctes);
    scanned = rootsOf(nodes);
    givingRows = rootsOf(inputs);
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

  /** Returns the scans whose rows may reach the output. Call it after the query has run. */
  List<ExecutedScan> scans() {
    List<ExecutedScan> scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> onlyFiltersBy(scan.places));
    return scans;
  }

  /** Returns the session's copies that each input reads, with that input's files. */
  Map<Set<Copy>, List<FileStatus>> copies(
      SparkSession session, List<ExecutedScan> scans, Configuration conf) {
    RddLineage rdds = new RddLineage(inputs, conf);
    List<Set<String>> columns = inputs.stream()
        .filter(node -> node instanceof LocalRelation || node instanceof LogicalRDD
            && new RddLineage(Collections.singletonList(node), conf).hasLocalData())
        .map(QueryInputs::columnsOf).collect(Collectors.toList());
    if (!columns.isEmpty() || rdds.hasLocalData()) {
      columns.add(columnsOf(query.analyzed()));
    }
    return Copies.of(session).readBy(scans, rdds, columns, WriteAuthor.of(session));
  }

  /** Returns the names of the columns that a query returns or writes, in any order and case. */
  static Set<String> columnsOf(LogicalPlan plan) {
    LogicalPlan rows =
        plan instanceof DataWritingCommand ? ((DataWritingCommand) plan).query() : plan;
    return Arrays.stream(rows.schema().fieldNames()).map(name -> name.toLowerCase(Locale.ROOT))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns a hash for each table, checkpoint or local data that gives rows to the query. */
  Set<Integer> sources() {
    return inputs.stream().filter(node -> node instanceof LeafNode)
        .filter(node -> !(node instanceof CTERelationRef)).map(LogicalPlan::semanticHash)
        .collect(Collectors.toSet());
  }

  boolean hasRdd() {
    return !RddLineage.rddsOf(Plans.nodes(query.analyzed())).isEmpty();
  }

  /** Whether an RDD reads files with one of Hadoop's formats. */
  boolean hasRddOfFiles(Configuration conf) {
    return new RddLineage(Plans.nodes(query.analyzed()), conf).usesInputFormat();
  }

  /**
   * Returns the scans that may read replaced files, for a query whose listings do not show it. A
   * scan counts unless the optimizer has removed it, or its partition filters rule those files out.
   */
  Stream<ScanSource> plannedScansOf(Places replaced, Place destination) {
    return plannedScans(query.optimizedPlan()).filter(source -> {
      Places roots = new Places(source.roots);
      return roots.all().stream().anyMatch(replaced::holds)
          || (roots.holds(destination) || roots.overlaps(replaced))
              && replaced.all().stream().anyMatch(new PartitionFilter(source)::accepts);
    });
  }

  /** The same question for the scans that Spark lists on the driver. */
  boolean plansFileScanOf(Places replaced, Place destination) {
    return plannedScansOf(replaced, destination).anyMatch(it -> it.kind != ScanSource.Kind.HIVE);
  }

  private Stream<ScanSource> plannedScans(LogicalPlan plan) {
    return Stream.concat(ScanSource.in(plan).values().stream(),
        Plans.nodes(plan).stream().filter(InMemoryRelation.class::isInstance)
            .map(it -> originOf(((InMemoryRelation) it).cachedPlan()).orElse(query.analyzed()))
            .flatMap(this::plannedScans));
  }

  /** Returns the optimized plan from which Spark has made a cached one. */
  static Optional<LogicalPlan> originOf(SparkPlan plan) {
    if (plan instanceof AdaptiveSparkPlanExec) {
      return originOf(((AdaptiveSparkPlanExec) plan).inputPlan());
    }
    List<SparkPlan> children = SparkMethod.CHILDREN.list(plan);
    return plan.logicalLink().isDefined() ? Optional.of(plan.logicalLink().get())
        : children.size() == 1 ? originOf(children.get(0)) : Optional.empty();
  }

  /** A common table expression counts where the query uses it, and not where it is defined. */
  private void addInputs(LogicalPlan node, Map<Long, LogicalPlan> unvisitedCtes) {
    List<LogicalPlan> below = new ArrayList<>();
    if (node instanceof CTERelationRef) {
      Optional.ofNullable(unvisitedCtes.remove(((CTERelationRef) node).cteId()))
          .ifPresent(below::add);
    } else if (!(node instanceof CTERelationDef)) {
      inputs.add(node);
      below.addAll(SparkMethod.CHILDREN.list(node));
      below.addAll(node instanceof Filter ? subqueriesExceptValues((Filter) node)
          : SparkMethod.SUBQUERIES.<LogicalPlan>list(node));
    }
    below.forEach(each -> addInputs(each, unvisitedCtes));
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

  static Places rootsOf(List<LogicalPlan> nodes) {
    return new Places(
        ScanSource.among(nodes).flatMap(it -> it.roots.stream()).collect(Collectors.toList()));
  }
}

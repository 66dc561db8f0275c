package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.apache.spark.sql.catalyst.plans.logical.Distinct;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.types.StructType;

/**
 * For strict reads, tells a new query by name from a reused DataFrame, although both have the same
 * cached relation. Each lookup of a name is marked with its own copy of the partition schema.
 * That object survives Spark's rewrites, and the plan stays equal to one in Spark's data cache.
 */
public final class TableLookups {
  /** The key is a lookup's mark, or else the {@link FileScan#owner} of a scan. */
  private final Map<Object, KeptListings> kept = SessionReads.weakMap();
  private final Map<FileIndex, Set<KeptListings>> tables = SessionReads.weakMap();
  private final Map<Object, Map<FileIndex, StructType>> marksByQuery = SessionReads.weakMap();

  TableLookups() {}

  private static TableLookups of(HadoopFsRelation relation) {
    return SessionReads.of(relation).lookups;
  }

  /**
   * Returns whether a plan defines a TEMPORARY VIEW ... USING, and if so registers it as a table.
   * Such a plan looks like a read by path.
   */
  public static boolean registerView(LogicalPlan plan) {
    HadoopFsRelation relation = Plans.fileSource(plan);
    boolean isView = relation != null && SparkFrame.CREATE_VIEW.isOnStack();
    if (isView) {
      of(relation).lookupsOf(relation.location());
    }
    return isView;
  }

  /** Marks the tables that the analyzer has just looked up. */
  public static LogicalPlan mark(LogicalPlan plan) {
    // Spark ignores a replacement that equals the old node, so it is wrapped and then unwrapped.
    Map<LogicalPlan, LogicalPlan> wrap = new IdentityHashMap<>();
    Map<LogicalPlan, LogicalPlan> unwrap = new IdentityHashMap<>();
    for (LogicalPlan node : Plans.nodes(plan)) {
      if (isUnmarkedTable(node)) {
        HadoopFsRelation old = Plans.fileSource(node);
        LogicalPlan marked = SparkMethod.COPY_WITH_RELATION.copy(node, old.copy(old.location(),
            of(old).markFor(old), old.dataSchema(), old.bucketSpec(), old.fileFormat(),
            old.options(), old.sparkSession()));
        wrap.put(node, new Distinct(marked));
        unwrap.put(wrap.get(node), marked);
      }
    }
    return wrap.isEmpty() ? plan : Plans.replace(Plans.replace(plan, wrap), unwrap);
  }

  /** Returns the files that a scan keeps: those of its lookup, or else those that Spark keeps. */
  static KeptListings keptBy(HadoopFsRelation relation, FileScan scan) {
    Map<Object, KeptListings> kept = of(relation).kept;
    KeptListings ofLookup = kept.get(relation.partitionSchema());
    return ofLookup != null ? ofLookup
        : kept.computeIfAbsent(scan.owner(), any -> new KeptListings());
  }

  static boolean isUnmarkedTable(LogicalPlan node) {
    HadoopFsRelation relation = Plans.fileSource(node);
    if (relation == null || node.isStreaming()
        || of(relation).kept.containsKey(relation.partitionSchema())) {
      return false;
    }
    ScanSource source = ScanSource.of(node).get();
    return source.kind != ScanSource.Kind.OTHER
        && (source.table.isPresent() || of(relation).tables.containsKey(relation.location()));
  }

  /** Spark analyzes subqueries and views separately, but they must share their query's files. */
  private StructType markFor(HadoopFsRelation table) {
    Object query = QueryPlanningTracker.get().<Object>getOrElse(Object::new);
    StructType mark = marksByQuery.computeIfAbsent(query, any -> SessionReads.weakMap())
        .computeIfAbsent(table.location(), any -> new StructType(table.partitionSchema().fields()));
    kept.computeIfAbsent(mark, any -> KeptListings.addTo(lookupsOf(table.location())));
    return mark;
  }

  private Set<KeptListings> lookupsOf(FileIndex table) {
    return tables.computeIfAbsent(table, any -> Collections.newSetFromMap(SessionReads.weakMap()));
  }
}

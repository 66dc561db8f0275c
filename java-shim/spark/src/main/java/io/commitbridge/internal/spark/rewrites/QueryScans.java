package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.apache.spark.sql.execution.FileSourceScanExec;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.adaptive.AdaptiveSparkPlanExec;
import org.apache.spark.sql.execution.adaptive.QueryStageExec;
import org.apache.spark.sql.execution.columnar.InMemoryTableScanExec;
import org.apache.spark.sql.execution.datasources.v2.BatchScanExec;
import scala.collection.Iterator;

/** Finds the file scans of a physical plan, also in its subqueries, stages and cached inputs. */
final class QueryScans {
  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<Scan> scans = new ArrayList<>();

  private QueryScans() {}

  static List<Scan> of(SparkPlan plan) {
    QueryScans search = new QueryScans();
    search.add(plan, false);
    return search.scans;
  }

  private void add(SparkPlan plan, boolean isCached) {
    Deque<Object> pending = new ArrayDeque<>(Collections.singleton(plan));
    while (!pending.isEmpty()) {
      Object node = pending.pop();
      if (!(node instanceof SparkPlan) || !seen.add(node)) {
        continue;
      }
      pending.addAll(SparkMethod.CHILDREN.list(node));
      pending.addAll(SparkMethod.SUBQUERIES.list(node));
      if (node instanceof AdaptiveSparkPlanExec) {
        addVersions((AdaptiveSparkPlanExec) node, pending);
      } else if (node instanceof QueryStageExec) {
        pending.add(((QueryStageExec) node).plan());
      } else if (node instanceof InMemoryTableScanExec) {
        add(((InMemoryTableScanExec) node).relation().cachedPlan(), true);
      } else if (node instanceof FileSourceScanExec) {
        scans.add(ListedScan.of((FileSourceScanExec) node, isCached));
      } else if (node instanceof BatchScanExec && ListedScan.readsFiles((BatchScanExec) node)) {
        scans.add(ListedScan.of((BatchScanExec) node, isCached));
      } else if (node.getClass().getSimpleName().equals("HiveTableScanExec")) {
        scans.add(new HiveScan((SparkPlan) node, isCached));
      }
    }
  }

  /** Adaptive execution drops a stage without rows from its plan, although the stage has read. */
  private void addVersions(AdaptiveSparkPlanExec plan, Deque<Object> pending) {
    pending.add(plan.executedPlan());
    pending.add(plan.inputPlan());
    if (seen.add(plan.context())) {
      Object cache = SparkMethod.STAGE_CACHE.call(plan.context());
      Iterator<?> stages = ((scala.collection.Map<?, ?>) cache).valuesIterator();
      while (stages.hasNext()) {
        pending.add(stages.next());
      }
    }
  }
}

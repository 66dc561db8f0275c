package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.execution.FileSourceScanExec;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.adaptive.AdaptiveSparkPlanExec;
import org.apache.spark.sql.execution.adaptive.QueryStageExec;
import org.apache.spark.sql.execution.columnar.InMemoryTableScanExec;
import org.apache.spark.sql.execution.datasources.FilePartition;
import org.apache.spark.sql.execution.datasources.v2.BatchScanExec;
import org.apache.spark.sql.execution.datasources.v2.FileScan;
import scala.Product;

/** Finds the file scans of a physical plan, also in its subqueries, stages and cached inputs. */
final class QueryScans {
  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<ExecutedScan> scans = new ArrayList<>();

  private QueryScans() {}

  static List<ExecutedScan> of(SparkPlan plan) {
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
        addFileSource((FileSourceScanExec) node, isCached);
      } else if (node instanceof BatchScanExec
          && ((BatchScanExec) node).scan() instanceof FileScan) {
        FileScan scan = (FileScan) ((BatchScanExec) node).scan();
        scans.add(new ExecutedScan(new ScanSource(scan),
            given(SparkField.V2_INPUT_PARTITIONS, node).map(it -> filesOfTasks(ByName.list(it))),
            SparkMethod.V2_DATA_FILTERS.list(scan), isCached));
      } else if (node.getClass().getSimpleName().equals("HiveTableScanExec")) {
        HiveTableRelation relation = (HiveTableRelation) ((Product) node).productElement(1);
        scans.add(new ExecutedScan(
            new ScanSource(relation, ByName.list(((Product) node).productElement(2))),
            HiveListing.filesOf(relation), Collections.emptyList(), isCached));
      }
    }
  }

  private void addFileSource(FileSourceScanExec node, boolean isCached) {
    Optional<CatalogTable> table = node.logicalLink().isEmpty() ? Optional.empty()
        : ScanSource.among(Plans.nodes(node.logicalLink().get()))
            .filter(it -> it.index.orElse(null) == node.relation().location()).findAny()
            .flatMap(it -> it.table);
    // Spark 4 wraps the array of partitions.
    Optional<List<FileStatus>> files = given(SparkField.SELECTED_PARTITIONS, node)
        .map(it -> it instanceof Product ? ((Product) it).productElement(0) : it)
        .map(partitions -> Plans.filesOf(Arrays.asList((Object[]) partitions)));
    scans.add(new ExecutedScan(
        new ScanSource(node.relation(), table, SparkMethod.PARTITION_FILTERS.list(node)), files,
        SparkMethod.DATA_FILTERS.list(node), isCached));
  }

  /**
   * Returns the partitions that a scan was given. The accessor of that lazy value would list them
   * now, and another thread may have refreshed the index since the scan.
   */
  private static Optional<Object> given(SparkField partitions, Object node) {
    return Optional.ofNullable(partitions.read(node));
  }

  static List<FileStatus> filesOfTasks(List<FilePartition> tasks) {
    // The type of the path differs between versions, but its text is always a URI.
    return tasks.stream().flatMap(task -> Arrays.stream(task.files()))
        .map(split -> new FileStatus(split.fileSize(), false, 1, 0, split.modificationTime(),
            new Path(URI.create(split.productElement(1).toString()))))
        .collect(Collectors.toList());
  }

  /** Adaptive execution drops a stage without rows from its plan, although the stage has read. */
  private void addVersions(AdaptiveSparkPlanExec plan, Deque<Object> pending) {
    pending.add(plan.executedPlan());
    pending.add(plan.inputPlan());
    if (seen.add(plan.context())) {
      Object cache = SparkMethod.STAGE_CACHE.call(plan.context());
      ((scala.collection.Map<?, ?>) cache).valuesIterator().foreach(pending::add);
    }
  }
}

package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.FileSplit;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.Dependency;
import org.apache.spark.Partition;
import org.apache.spark.rdd.HadoopPartition;
import org.apache.spark.rdd.HadoopRDD;
import org.apache.spark.rdd.NewHadoopRDD;
import org.apache.spark.rdd.ParallelCollectionRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.SQLExecutionRDD;
import org.apache.spark.sql.execution.datasources.FilePartition;
import org.apache.spark.sql.execution.datasources.FileScanRDD;

/** What some RDDs are made from. Their lineage passes through shuffles and through Python. */
final class RddLineage {
  final List<RDD<?>> all = new ArrayList<>();
  final List<Query> queries = new ArrayList<>();
  /** The reads with Hadoop's input formats, such as those of {@code textFile} and of Hive. */
  final Map<EarlierScan, List<FileStatus>> hadoopScans = new IdentityHashMap<>();

  /** One file scan of a DataFrame that has been turned into an RDD. */
  static final class Query {
    final int rddId;
    final Optional<FileStatus> firstFile;

    Query(int rddId, FileScanRDD scan) {
      this.rddId = rddId;
      firstFile = QueryScans.filesOfTasks(Arrays.stream(scan.partitions()).limit(1)
          .map(FilePartition.class::cast).collect(Collectors.toList())).stream().findFirst();
    }
  }

  /** Takes the nodes of a plan. A checkpoint is an RDD too. */
  RddLineage(List<LogicalPlan> nodes, Configuration conf) {
    // Maps the ID of each RDD to that of the nearest RDD above it that a DataFrame has returned.
    Map<Integer, Integer> queryIds = new HashMap<>();
    for (RDD<?> rdd : rddsOf(nodes)) {
      if (queryIds.putIfAbsent(rdd.id(), -1) == null) {
        all.add(rdd);
      }
    }
    for (int i = 0; i < all.size(); i++) {
      RDD<?> rdd = all.get(i);
      int queryId = rdd instanceof SQLExecutionRDD ? rdd.id() : queryIds.get(rdd.id());
      if (rdd instanceof FileScanRDD && queryId >= 0) {
        queries.add(new Query(queryId, (FileScanRDD) rdd));
      } else if (rdd instanceof HadoopRDD) {
        addSplits((HadoopRDD<?, ?>) rdd, conf);
      }
      for (Dependency<?> each : SparkMethod.DEPENDENCIES.<Dependency<?>>list(rdd)) {
        if (queryIds.putIfAbsent(each.rdd().id(), queryId) == null) {
          all.add(each.rdd());
        }
      }
    }
  }

  static List<RDD<?>> rddsOf(List<LogicalPlan> nodes) {
    List<RDD<?>> rdds = new ArrayList<>();
    for (LogicalPlan node : nodes) {
      if (node instanceof LogicalRDD) {
        rdds.add(((LogicalRDD) node).rdd());
      } else if (node instanceof ExternalRDD) {
        rdds.add(((ExternalRDD<?>) node).rdd());
      }
    }
    return rdds;
  }

  boolean hasLocalData() {
    return all.stream().anyMatch(ParallelCollectionRDD.class::isInstance);
  }

  boolean usesInputFormat() {
    return all.stream().anyMatch(it -> it instanceof HadoopRDD || it instanceof NewHadoopRDD);
  }

  /** A path filter, or a format with splits of its own, may leave files out on purpose. */
  private void addSplits(HadoopRDD<?, ?> rdd, Configuration conf) {
    JobConf job = new JobConf(rdd.getConf());
    List<Path> paths = Arrays.stream(FileInputFormat.getInputPaths(job))
        .filter(path -> Destination.isBridged(path, conf)).collect(Collectors.toList());
    if (paths.isEmpty() || FileInputFormat.getInputPathFilter(job) != null) {
      return;
    }
    List<FileStatus> files = new ArrayList<>();
    for (Partition partition : rdd.partitions()) {
      Object split = ((HadoopPartition) partition).inputSplit().value();
      if (split.getClass() != FileSplit.class) {
        return;
      }
      files.add(new FileStatus(1, false, 1, 0, 0, ((FileSplit) split).getPath()));
    }
    if (!files.isEmpty()) {
      hadoopScans.put(EarlierScan.ofNames(new ScanScope(paths), files), files);
    }
  }
}

package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Threads;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkCommand;
import io.commitbridge.internal.spark.scans.ScanPartitions;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNodeTag;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;

/**
 * The files of a scan through a Hive SerDe. It lists them inside an RDD that no plan keeps, so the
 * jar lists them while Spark plans the query. A file that arrives between the two listings counts
 * as missed although it was read, which is the safe side.
 */
final class HiveListing implements Serializable {
  private static final long serialVersionUID = 1;
  /** The plan owns the listing, because Spark shares a cached plan between sessions. */
  private static final TreeNodeTag<HiveListing> TAG = new TreeNodeTag<>("commitbridge.listing");

  /** Spark may send a plan to the executors, together with its tags. */
  private final transient List<FileStatus> files = Collections.synchronizedList(new ArrayList<>());

  static Optional<List<FileStatus>> filesOf(LogicalPlan relation) {
    return Optional.ofNullable(relation.getTagValue(TAG).map(it -> it.files).getOrElse(() -> null));
  }

  /** Lists the Hive tables that an optimized query reads, before Spark runs it. */
  static void addTo(LogicalPlan query, SparkSession session, Configuration conf)
      throws IOException {
    List<LogicalPlan> nodes = Plans.nodes(query);
    for (Map.Entry<LogicalPlan, ScanSource> scan : ScanSource.in(query).entrySet()) {
      ScanSource source = scan.getValue();
      if (source.kind != ScanSource.Kind.HIVE || filesOf(scan.getKey()).isPresent()) {
        continue;
      }
      Path root = new Path(source.table.get().location());
      // Hive may read only a few partitions of a huge table, which is worth a full listing only if
      // the statement writes that table.
      boolean prunesAtRunTime = source.partitionedTable().isPresent() && !source.isPruned()
          && nodes.stream().anyMatch(it -> filtersBySubquery(it, scan.getKey()));
      if (Destination.isBridged(root, conf)
          && (!prunesAtRunTime || nodes.stream().anyMatch(it -> writes(it, Place.of(root))))) {
        HiveListing listing = new HiveListing();
        Threads.forEach(ScanPartitions.directories(source, session), it -> listing.add(it, conf));
        scan.getKey().setTagValue(TAG, listing);
      }
    }
  }

  private static boolean filtersBySubquery(LogicalPlan node, LogicalPlan relation) {
    return node instanceof Filter && ((Filter) node).child() == relation
        && SubqueryExpression.hasSubquery(((Filter) node).condition());
  }

  private static boolean writes(LogicalPlan node, Place table) {
    return SparkCommand.FILE_WRITE.is(node)
        ? Place.of(((InsertIntoHadoopFsRelationCommand) node).outputPath()).overlaps(table)
        : SparkCommand.HIVE_INSERT.is(node) && ((CatalogTable) node.productElement(0)).storage()
            .locationUri().exists(uri -> Place.of(new Path(uri)).overlaps(table));
  }

  private void add(Path directory, Configuration conf) throws IOException {
    FileStatus[] children;
    try {
      children = directory.getFileSystem(conf).listStatus(directory);
    } catch (FileNotFoundException e) {
      // A store need not keep the directory of an empty partition.
      return;
    }
    for (FileStatus child : children) {
      if (child.isDirectory() && !DataFiles.isHidden(child.getPath().getName())) {
        add(child.getPath(), conf);
      } else if (child.isFile() && DirectoryReads.mayHaveRows(child)) {
        files.add(child);
      }
    }
  }
}

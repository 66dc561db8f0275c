package io.commitbridge.internal.spark.rewrites;

import com.google.common.collect.MapMaker;
import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Threads;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkCommand;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import scala.Option;

/**
 * A scan through a Hive SerDe. It lists its files inside an RDD that no plan keeps, so the jar
 * lists them while Spark plans the query. A file that arrives between the two listings counts as
 * missed although it was read, which is the safe side.
 */
final class HiveScan extends Scan {
  static final String CAUSE = "reads the table through a Hive SerDe";
  private static final Map<Object, List<FileStatus>> LISTED = new MapMaker().weakKeys().makeMap();

  private final SparkPlan node;
  private final HiveTableRelation relation;

  HiveScan(SparkPlan node, boolean isCached) {
    super(isCached);
    this.node = node;
    relation = (HiveTableRelation) node.productElement(1);
  }

  /** Lists the Hive tables that an optimized query reads, before Spark runs it. */
  static void listTablesOf(LogicalPlan query, SparkSession session, Configuration conf)
      throws IOException {
    List<LogicalPlan> nodes = Plans.nodes(query);
    LogicalPlan previous = null;
    for (LogicalPlan node : nodes) {
      if (node instanceof HiveTableRelation && !LISTED.containsKey(node)) {
        HiveTableRelation scan = (HiveTableRelation) node;
        Path root = new Path(scan.tableMeta().location());
        // A node follows its parent. Hive may read only a few partitions of a huge table, which
        // is worth a full listing only if the statement writes that table.
        if (Destination.isBridged(root, conf) && (!prunesAtRunTime(previous, scan)
            || nodes.stream().anyMatch(it -> writes(it, Place.of(root))))) {
          List<FileStatus> files = Collections.synchronizedList(new ArrayList<>());
          Threads.forEach(directoriesOf(scan, session), it -> addFiles(it, conf, files));
          LISTED.put(scan, files);
        }
      }
      previous = node;
    }
  }

  private static boolean prunesAtRunTime(LogicalPlan parent, HiveTableRelation scan) {
    return scan.isPartitioned() && scan.prunedPartitions().isEmpty() && parent instanceof Filter
        && SubqueryExpression.hasSubquery(((Filter) parent).condition());
  }

  private static boolean writes(LogicalPlan node, Place table) {
    return SparkCommand.FILE_WRITE.is(node)
        ? Place.of(((InsertIntoHadoopFsRelationCommand) node).outputPath()).overlaps(table)
        : SparkCommand.HIVE_INSERT.is(node)
            && QueryReads.isNear((CatalogTable) node.productElement(0), table);
  }

  private static List<Path> directoriesOf(HiveTableRelation scan, SparkSession session) {
    if (!scan.isPartitioned()) {
      return Collections.singletonList(new Path(scan.tableMeta().location()));
    }
    List<CatalogTablePartition> partitions = scan.prunedPartitions().isDefined()
        ? ByName.list(scan.prunedPartitions().get())
        : Catalogs.partitions(Catalogs.external(session), scan.tableMeta(), Option.empty());
    return partitions.stream().map(it -> new Path(it.location())).collect(Collectors.toList());
  }

  private static void addFiles(Path directory, Configuration conf, List<FileStatus> files)
      throws IOException {
    FileStatus[] children;
    try {
      children = directory.getFileSystem(conf).listStatus(directory);
    } catch (FileNotFoundException e) {
      // A store need not keep the directory of an empty partition.
      return;
    }
    for (FileStatus child : children) {
      if (child.isDirectory() && !DataFiles.isHidden(child.getPath().getName())) {
        addFiles(child.getPath(), conf, files);
      } else if (child.isFile() && DirectoryReads.mayHaveRows(child)) {
        files.add(child);
      }
    }
  }

  @Override
  List<Path> roots() {
    return Collections.singletonList(new Path(relation.tableMeta().location()));
  }

  @Override
  List<FileStatus> files() {
    return LISTED.get(relation);
  }

  @Override
  List<FileStatus> skippedFiles(PartitionFilter filter, DirectoryReads read) {
    return Collections.emptyList();
  }

  @Override
  List<Expression> partitionFilters() {
    return ByName.list(node.productElement(2));
  }

  @Override
  CatalogTable partitionedTable() {
    return relation.isPartitioned() ? relation.tableMeta() : null;
  }

  @Override
  ScanScope scope(PartitionFilter filter) {
    return relation.isPartitioned()
        ? ScanScope.ofCatalog(relation.tableMeta(), Places.around(files()), filter)
        : ScanScope.ofDirectories(places(), false, filter);
  }

  @Override
  String blindSpot() {
    return null;
  }

  /** A compaction could otherwise both read and keep a file that arrives between the listings. */
  @Override
  String selection() {
    return CAUSE;
  }

  @Override
  boolean outlivesFiles(Configuration conf) {
    return isCached;
  }

  @Override
  void refresh(SparkSession session) {
    if (isCached) {
      session.catalog().refreshTable(relation.tableMeta().identifier().quotedString());
    }
  }
}

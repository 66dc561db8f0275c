package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.spark.scans.ScanSource.Kind;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.FileSourceScanExec;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FilePartition;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PartitionedFile;
import org.apache.spark.sql.execution.datasources.v2.BatchScanExec;
import org.apache.spark.sql.execution.datasources.v2.FileScan;
import scala.Product;
import scala.collection.Iterator;

/** The scan of a file source, which has listed its files on the driver. */
final class ListedScan extends Scan {
  private static final List<String> SELECTING_OPTIONS =
      Arrays.asList("pathGlobFilter", "modifiedAfter", "modifiedBefore");

  private final FileIndex index;
  private final SparkPlan node;
  /** The object that has the filters. */
  private final Object scan;
  private final ScanSource source;

  private ListedScan(SparkPlan node, Object scan, ScanSource source, boolean isCached) {
    super(isCached);
    this.node = node;
    this.scan = scan;
    this.source = source;
    index = source.index.get();
  }

  static ListedScan of(FileSourceScanExec node, boolean isCached) {
    return new ListedScan(node, node, ScanSource.of(node.relation()), isCached);
  }

  static ListedScan of(BatchScanExec node, boolean isCached) {
    return new ListedScan(
        node, node.scan(), ScanSource.of(((FileScan) node.scan()).fileIndex()), isCached);
  }

  static boolean readsFiles(BatchScanExec node) {
    return node.scan() instanceof FileScan;
  }

  @Override
  List<Path> roots() {
    return source.roots;
  }

  /** The index is no substitute, because another thread may have refreshed it since the scan. */
  @Override
  List<FileStatus> files() {
    boolean isV2 = node instanceof BatchScanExec;
    // The accessors of these lazy values would list the files now.
    Object listed = isV2 ? SparkField.V2_INPUT_PARTITIONS.read(node)
        : SparkField.SELECTED_PARTITIONS.read(node);
    if (listed == null) {
      return null;
    }
    // Spark 4 wraps the array of partitions.
    return isV2 ? filesOfSplits(ByName.list(listed)) : Plans.filesOf(Arrays.asList(
        (Object[]) (listed instanceof Product ? ((Product) listed).productElement(0) : listed)));
  }

  private static List<FileStatus> filesOfSplits(List<FilePartition> tasks) {
    List<FileStatus> files = new ArrayList<>();
    for (FilePartition task : tasks) {
      for (PartitionedFile split : task.files()) {
        // The type of the path differs between versions, but its text is always a URI.
        Path path = new Path(URI.create(split.productElement(1).toString()));
        files.add(new FileStatus(split.fileSize(), false, 1, 0, split.modificationTime(), path));
      }
    }
    return files;
  }

  @Override
  List<FileStatus> skippedFiles(PartitionFilter filter, DirectoryReads read) {
    List<FileStatus> skipped = new ArrayList<>();
    if (source.kind != Kind.LISTED && selection() == null) {
      return skipped;
    }
    InMemoryFileIndex listed = source.kind == Kind.LISTED ? source.listed() : (InMemoryFileIndex)
        SparkMethod.FILTER_PARTITIONS.call(index, ByName.seq(filter.conditions()));
    for (Iterator<FileStatus[]> it = listed.leafDirToChildrenFiles().valuesIterator();
        it.hasNext(); ) {
      FileStatus[] files = it.next();
      Place place = Place.around(files[0]);
      if (!read.filesIn(place).isEmpty() || filter.accepts(place)) {
        // The jar itself may delete Parquet's summary files before the commit.
        Arrays.stream(files).filter(DirectoryReads::mayHaveRows)
            .filter(file -> !read.filesIn(place).containsKey(file.getPath().getName()))
            .forEach(skipped::add);
      }
    }
    if (!skipped.isEmpty()) {
      // Spark skips the files that a filter rejects, and those next to the partitions. But a file
      // that the index selects now is new: another thread has refreshed the index after the scan.
      skipped.removeAll(new HashSet<>(Plans.filesOf(SparkMethod.LIST_FILES.list(
          listed, ByName.seq(filter.conditions()), ByName.seq(dataFilters())))));
    }
    return skipped;
  }

  private List<Expression> dataFilters() {
    return (scan == node ? SparkMethod.DATA_FILTERS : SparkMethod.V2_DATA_FILTERS).list(scan);
  }

  @Override
  List<Expression> partitionFilters() {
    return (scan == node ? SparkMethod.PARTITION_FILTERS : SparkMethod.V2_PARTITION_FILTERS)
        .list(scan);
  }

  @Override
  CatalogTable partitionedTable() {
    if (source.kind == Kind.CATALOG) {
      return source.table.get();
    }
    // After pruning, the index has only the locations of the selected partitions.
    if (node.logicalLink().isEmpty() || !source.isPruned()) {
      return null;
    }
    for (LogicalPlan each : Plans.nodes(node.logicalLink().get())) {
      if (Plans.fileSource(each) != null && Plans.fileSource(each).location() == index) {
        return ((LogicalRelation) each).catalogTable()
            .filter(table -> table.partitionSchema().fields().length > 0).getOrElse(() -> null);
      }
    }
    return null;
  }

  @Override
  ScanScope scope(PartitionFilter filter) {
    if (source.kind == Kind.OTHER) {
      return null;
    }
    CatalogTable table = partitionedTable();
    ScanScope scope = table != null ? ScanScope.ofCatalog(table, Places.around(files()), filter)
        : source.glob().map(glob -> ScanScope.ofGlob(glob, filter))
            .orElseGet(() -> scopeOfDirectories(filter));
    scope.pathFilter = source.pathFilter().orElse(null);
    return scope;
  }

  private ScanScope scopeOfDirectories(PartitionFilter filter) {
    List<Path> directories = new ArrayList<>(roots());
    directories.removeIf(source::isFile);
    // Without any file, Spark could not know whether the table has partitions.
    boolean isFlat = !Boolean.parseBoolean(source.option("recursiveFileLookup", "false"))
        && index.partitionSchema().fields().length == 0 && !source.listed().leafFiles().isEmpty();
    return ScanScope.ofDirectories(new Places(directories), isFlat, filter);
  }

  @Override
  String blindSpot() {
    if (source.kind == Kind.OTHER) {
      return "takes its files from " + index.getClass().getSimpleName();
    }
    return source.namesFiles() ? "names single files" : null;
  }

  @Override
  String selection() {
    if (blindSpot() != null) {
      return blindSpot();
    }
    if (source.glob().isPresent()) {
      return "has a glob";
    }
    for (String name : SELECTING_OPTIONS) {
      if (!source.option(name, "").isEmpty()) {
        return "has the option " + name;
      }
    }
    if (source.pathFilter().isPresent()) {
      return "has a path filter";
    }
    return dataFilters().stream().anyMatch(each -> each.find(ListedScan::isMetadata).isDefined())
        ? "has a filter on _metadata" : null;
  }

  private static boolean isMetadata(Expression part) {
    return part instanceof Attribute && ((Attribute) part).metadata().contains("__metadata_col");
  }

  @Override
  boolean outlivesFiles(Configuration conf) {
    return isCached || source.isSet("ignoreMissingFiles", conf);
  }

  @Override
  void refresh(SparkSession session) {
    refresh(index, session);
  }

  static void refresh(FileIndex index, SparkSession session) {
    index.refresh();
    Plans.roots(index).stream().limit(1)
        .forEach(root -> session.catalog().refreshByPath(root.toString()));
  }
}

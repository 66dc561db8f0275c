package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.FileSourceScanExec;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FilePartition;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PartitionedFile;
import org.apache.spark.sql.execution.datasources.v2.BatchScanExec;
import org.apache.spark.sql.execution.datasources.v2.FileScan;
import scala.Option;
import scala.Product;
import scala.collection.Iterator;
import scala.collection.immutable.Map;

/** The scan of a file source, which has listed its files on the driver. */
final class ListedScan extends Scan {
  private static final Pattern GLOB = Pattern.compile("[*?\\[{]");
  private static final List<String> SELECTING_OPTIONS =
      Arrays.asList("pathGlobFilter", "modifiedAfter", "modifiedBefore");
  private static final String HIDDEN_NAMES = "^[._]";

  private final FileIndex index;
  private final SparkPlan node;
  /** The object that has the filters. */
  private final Object scan;
  private final Map<String, String> options;

  private ListedScan(
      SparkPlan node, Object scan, FileIndex index, Map<String, String> options, boolean isCached) {
    super(isCached);
    this.node = node;
    this.scan = scan;
    this.index = index;
    this.options = CaseInsensitiveMap$.MODULE$.apply(options);
  }

  static ListedScan of(FileSourceScanExec node, boolean isCached) {
    return new ListedScan(
        node, node, node.relation().location(), node.relation().options(), isCached);
  }

  static boolean readsFiles(BatchScanExec node) {
    return node.scan() instanceof FileScan;
  }

  @SuppressWarnings("unchecked")
  static ListedScan of(BatchScanExec node, boolean isCached) {
    FileIndex index = ((FileScan) node.scan()).fileIndex();
    Object options = index.getClass() == InMemoryFileIndex.class
        ? SparkField.INDEX_OPTIONS.read(index) : ByName.emptyMap();
    return new ListedScan(node, node.scan(), index, (Map<String, String>) options, isCached);
  }

  @Override
  List<Path> roots() {
    return Plans.roots(index);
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
    if (!(index instanceof InMemoryFileIndex) && selection() == null) {
      return skipped;
    }
    InMemoryFileIndex listed = (InMemoryFileIndex) (index instanceof InMemoryFileIndex ? index
        : SparkMethod.FILTER_PARTITIONS.call(index, ByName.seq(filter.conditions())));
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
    if (index instanceof CatalogFileIndex) {
      return ((CatalogFileIndex) index).table();
    }
    // After pruning, the index has only the locations of the selected partitions.
    if (index.getClass() != InMemoryFileIndex.class || node.logicalLink().isEmpty()
        || ((Option<?>) SparkField.CATALOG_PARTITIONS.read(index)).isEmpty()) {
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
    if (hasOtherIndex()) {
      return null;
    }
    CatalogTable table = partitionedTable();
    ScanScope scope = table != null ? ScanScope.ofCatalog(table, Places.around(files()), filter)
        : glob() != null ? ScanScope.ofGlob(new Glob(glob()), filter) : scopeOfDirectories(filter);
    scope.pathFilter = pathFilter();
    return scope;
  }

  private ScanScope scopeOfDirectories(PartitionFilter filter) {
    InMemoryFileIndex listed = (InMemoryFileIndex) index;
    List<Path> directories = roots();
    directories.removeIf(root -> listed.leafFiles().contains(root));
    // Without any file, Spark could not know whether the table has partitions.
    boolean isFlat = !Boolean.parseBoolean(option("recursiveFileLookup", "false"))
        && index.partitionSchema().fields().length == 0 && !listed.leafFiles().isEmpty();
    return ScanScope.ofDirectories(new Places(directories), isFlat, filter);
  }

  private boolean hasOtherIndex() {
    return index.getClass() != InMemoryFileIndex.class
        && index.getClass() != CatalogFileIndex.class;
  }

  private Configuration listingConf() {
    return index instanceof CatalogFileIndex ? ((CatalogFileIndex) index).hadoopConf()
        : ((InMemoryFileIndex) index).hadoopConf();
  }

  /** Returns null if there is none. Spark keeps the pattern only if the read has a single path. */
  private Path glob() {
    if (!GLOB.matcher(option("path", "")).find()) {
      return null;
    }
    Path path = new Path(option("path", ""));
    Path pattern = Undeclared.call(() -> path.getFileSystem(listingConf()).makeQualified(path));
    return roots().contains(pattern) ? null : pattern;
  }

  /** Returns the filters that have kept files out of the index, or null if there are none. */
  private Predicate<Path> pathFilter() {
    Configuration conf = listingConf();
    PathFilter custom = conf.get("mapreduce.input.pathFilter.class", "").isEmpty() ? null
        : FileInputFormat.getInputPathFilter(new JobConf(conf));
    String name = "ignoredPathSegmentRegex";
    String regex = option(name, conf.get("spark.sql.files." + name, HIDDEN_NAMES));
    if (regex.equals(HIDDEN_NAMES)) {
      return custom == null ? null : custom::accept;
    }
    // An empty pattern hides nothing.
    Pattern ignored = Pattern.compile(regex.isEmpty() ? "(?!)" : regex);
    int depth = roots().stream().mapToInt(Path::depth).min().orElse(0);
    return file -> (custom == null || custom.accept(file))
        && Arrays.stream(file.toUri().getPath().split("/")).skip(depth + 1L)
            .noneMatch(ignored.asPredicate());
  }

  @Override
  String blindSpot() {
    if (hasOtherIndex()) {
      return "takes its files from " + index.getClass().getSimpleName();
    }
    return index instanceof InMemoryFileIndex && glob() == null
        && roots().stream().anyMatch(it -> ((InMemoryFileIndex) index).leafFiles().contains(it))
        ? "names single files" : null;
  }

  @Override
  String selection() {
    if (blindSpot() != null) {
      return blindSpot();
    }
    if (glob() != null) {
      return "has a glob";
    }
    for (String name : SELECTING_OPTIONS) {
      if (!option(name, "").isEmpty()) {
        return "has the option " + name;
      }
    }
    if (pathFilter() != null) {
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
    String name = "ignoreMissingFiles";
    return isCached || Boolean.parseBoolean(option(name, conf.get("spark.sql.files." + name)));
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

  private String option(String name, String defaultValue) {
    Option<String> value = options.get(name);
    return value.isEmpty() || value.get() == null ? defaultValue : value.get();
  }
}

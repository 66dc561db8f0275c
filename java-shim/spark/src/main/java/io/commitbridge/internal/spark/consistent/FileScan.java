package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.history.ReadHistory;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.sql.catalyst.catalog.CatalogStatistics;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Unevaluable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.math.BigInt$;

/** A scan of a file source, to which {@link ConsistentReads} gives the committed files. */
final class FileScan {
  static final String FILE_SET = "commitbridge.internal.file-set";
  private static final String HIDDEN_NAMES = "^[._]";
  private static final Pattern SKIPPED_NAME = Pattern.compile("\\..*|_[^=]*|.*\\._COPYING_");

  private final HadoopFsRelation relation;
  private final boolean isStreaming;
  private final Configuration conf;
  private final boolean isStrict;
  private final UncoveredScans uncovered;
  private final FileIndex index;
  private final List<Path> roots;
  private final Map<Path, Object> directories = new LinkedHashMap<>();
  /** The roots that are empty in the index only because nobody has listed them yet. */
  private final Set<Path> unlisted = new HashSet<>();
  private final List<Path> parentsOfFiles = new ArrayList<>();
  private final List<Expression> filters = new ArrayList<>();
  private FileStatusCache sparkCache;
  private UnlistedPartitions heldBack;
  private SparkListing sparkListing;

  FileScan(HadoopFsRelation relation, boolean isStreaming, Configuration conf, boolean isStrict) {
    this.relation = relation;
    this.isStreaming = isStreaming;
    this.conf = conf;
    this.isStrict = isStrict;
    uncovered = new UncoveredScans(conf, isStrict);
    FileIndex location = relation.location();
    index = location.getClass() != CatalogFileIndex.class ? location : (FileIndex)
        SparkMethod.FILTER_PARTITIONS.call(location, ByName.seq(Collections.emptyList()));
    roots = Plans.roots(index);
    if (index.getClass() != InMemoryFileIndex.class) {
      return;
    }
    sparkCache = (FileStatusCache) SparkField.INDEX_CACHE.read(index);
    if (sparkCache instanceof UnlistedPartitions) {
      heldBack = (UnlistedPartitions) sparkCache;
      sparkCache = heldBack.ofTable;
      roots.stream().filter(heldBack.paths::contains).forEach(unlisted::add);
    }
    // Some commands optimize their query twice.
    if (obstacle() == null && relation.options().get(ReadHistory.LISTED_AT).isEmpty()) {
      findDirectories();
    }
  }

  /** Returns the roots that the daemon should list, each with its key for {@link KeptListings}. */
  Map<Path, Object> directories() {
    return directories;
  }

  /** Whether the scan must be replaced. Otherwise its index lacks partitions or is uncorrected. */
  boolean needsFiles() {
    return !directories.isEmpty() || !unlisted.isEmpty();
  }

  /** Returns the object that lives as long as Spark's listing of the table or the path. */
  Object owner() {
    // Spark makes a new index of a catalog's partitions for each query, from the table's cache.
    return catalogPartitions().isDefined() ? sparkCache : index;
  }

  private Option<?> catalogPartitions() {
    return (Option<?>) SparkField.CATALOG_PARTITIONS.read(index);
  }

  private void findDirectories() {
    sparkListing = new SparkListing((InMemoryFileIndex) index);
    boolean isOfCatalog = catalogPartitions().isDefined();
    for (Path root : roots) {
      // A glob also matches files that Spark leaves out of its index, such as _SUCCESS.
      boolean isSkipped = SKIPPED_NAME.matcher(root.getName()).matches()
          && !sparkListing.hasFilesIn(root) && !isOfCatalog;
      if (sparkListing.files.contains(root)) {
        parentsOfFiles.add(root.getParent());
      } else if (!isSkipped && Destination.isBridged(root, conf)) {
        directories.put(root, isOfCatalog ? cachedListing(root) : sparkListing.files);
      }
    }
  }

  private Object cachedListing(Path partition) {
    return sparkCache.getLeafFiles(partition).<Object>getOrElse(() -> sparkListing.files);
  }

  /** Whether Spark has itself listed exactly these files in one of the scan's directories. */
  boolean hasListed(Path directory, List<FileStatus> files) {
    return !unlisted.contains(directory) && sparkListing.matches(directory, files);
  }

  /** Shares a new listing with Spark, whose cache gets the partitions that it has not listed. */
  void take(Listing listing) {
    FileStatusCache files = cacheWith(listing.files);
    for (Map.Entry<Path, Object> directory : directories.entrySet()) {
      Path root = directory.getKey();
      if (!listing.files.containsKey(root)) {
        continue;
      }
      sparkListing.deduplicate(listing.files.get(root));
      if (unlisted.contains(root)) {
        if (sparkCache.getLeafFiles(root).isEmpty()) {
          sparkCache.putLeafFiles(root, files.getLeafFiles(root).get());
        }
        directory.setValue(cachedListing(root));
      }
    }
  }

  /** If the daemon lists no partition of a whole table, later queries need not select them here. */
  void rememberIfUnserved(Listing listing) {
    if (heldBack != null && index != relation.location() && !isServedBy(listing)) {
      heldBack.markUnserved();
    }
  }

  private boolean isServedBy(Listing listing) {
    return directories.keySet().stream().anyMatch(listing.files::containsKey);
  }

  void warnIfUncovered(boolean isCatalogTable) {
    String obstacle = obstacle();
    if (obstacle != null) {
      // The roots of a stream are the files of one batch.
      List<Path> paths = new ArrayList<>(roots);
      paths.replaceAll(root -> isStreaming && !root.isRoot() ? root.getParent() : root);
      uncovered.warn(paths, obstacle);
    }
    // Spark sets this option on the scans with which it infers the schema of CSV or JSON files.
    if (option(relation, "__globPaths__", "").isEmpty()) {
      uncovered.warn(parentsOfFiles, "it names files. Read their directory instead");
    }
    boolean isGlob = option(relation, "path", "").matches(".*[*?\\[{].*");
    if (!isCatalogTable && (roots.size() > 1 || isGlob)) {
      uncovered.warn(new ArrayList<>(directories.keySet()), "a glob or a list of directories leaves"
          + " out the directories that a job adds. Read the table's directory with a filter"
          + " instead");
    }
  }

  void setFilter(Expression condition) {
    if (condition instanceof And) {
      setFilter(((And) condition).left());
      setFilter(((And) condition).right());
    } else if (condition.deterministic()
        && condition.find(part -> part instanceof Unevaluable && !(part instanceof Attribute))
            .isEmpty()) {
      filters.add(condition);
    }
  }

  /** Whether the partitions that the scan's filter selects have any of the files. */
  boolean opensAny(Listing listing, Set<Path> files) throws IOException {
    return Plans.selectedFiles(committedIndex(listing.files), filters).stream()
        .anyMatch(file -> files.contains(file.getPath()));
  }

  /** Returns null unless the scan has a filter, and Spark has inferred its partitions. */
  List<Path> selectedPartitions() {
    return filters.isEmpty() || directories.isEmpty() || catalogPartitions().isDefined() ? null
        : Plans.selectedFiles(index, filters).stream().map(file -> file.getPath().getParent())
            .distinct().collect(Collectors.toList());
  }

  private String obstacle() {
    if (isStreaming) {
      return "a streaming source lists its own files";
    }
    if (index.getClass() != InMemoryFileIndex.class) {
      return "its files come from " + index.getClass().getName() + " and not from the daemon";
    }
    return setting(relation, conf, "ignoredPathSegmentRegex", HIDDEN_NAMES).equals(HIDDEN_NAMES)
        ? null : "ignoredPathSegmentRegex is set, and the daemon lists no hidden files";
  }

  /**
   * Returns the scan with the daemon's files. The other roots keep Spark's files.
   *
   * @param fileSets numbers the sets of files in a query. Spark reuses the result of an equal scan,
   *     so scans of different files must differ.
   */
  LogicalPlan withFiles(LogicalRelation node, Listing listing, long listedNanos,
      Map<Object, Integer> fileSets) throws IOException {
    List<Path> unserved = new ArrayList<>(directories.keySet());
    unserved.removeIf(listing.files::containsKey);
    uncovered.warn(unserved, "it is outside the daemon's roots");
    boolean isPruned = index == relation.location();
    if (!isServedBy(listing) && (unlisted.isEmpty() || !isPruned)) {
      return node;
    }
    if (isStrict && isServedBy(listing)) {
      refuseSkipping();
    }
    // A strict read needs an index of its own, because another thread may refresh Spark's.
    boolean keepsIndex = !isStrict && unlisted.isEmpty() && directories.keySet().stream().allMatch(
        root -> !listing.files.containsKey(root) || hasListed(root, listing.files.get(root)));
    FileIndex committed = keepsIndex ? index : committedIndex(listing.files);
    if (!keepsIndex) {
      ScanSchemas.check(node, index, committed);
    }
    // Indexes with equal roots are equal. Without a new option, Spark would keep the old scan.
    Map<String, String> added = new LinkedHashMap<>();
    boolean isWhole = parentsOfFiles.isEmpty() && unserved.isEmpty() && !directories.isEmpty();
    added.put(ReadHistory.LISTED_AT, isWhole ? Long.toString(listedNanos) : "");
    Set<List<FileStatus>> files = new HashSet<>();
    directories.keySet().forEach(directory -> files.add(listing.files.get(directory)));
    added.put(FILE_SET, fileSets.computeIfAbsent(files, any -> fileSets.size()).toString());
    LogicalRelation listed = SparkMethod.COPY_WITH_RELATION.copy(
        node, copy(relation, committed, ByName.with(relation.options(), added)));
    // Spark chooses its joins by this size. It measures only the partitions that a filter selects.
    if (isPruned) {
      return unlisted.isEmpty() ? listed : withSize(listed, committed.sizeInBytes());
    }
    return node.catalogTable().exists(table -> table.stats().isEmpty())
        ? withSize(listed, relation.sizeInBytes()) : listed;
  }

  private void refuseSkipping() throws IOException {
    for (String name : Arrays.asList("ignoreMissingFiles", "ignoreCorruptFiles")) {
      if (isSet(relation, conf, name)) {
        throw new IOException("With " + name + ", the scan of " + roots.get(0) + " would skip"
            + " the files that a concurrent overwrite deletes. Set that option and"
            + " spark.sql.files." + name + " to false");
      }
    }
  }

  private static LogicalPlan withSize(LogicalRelation node, long bytes) {
    if (node.catalogTable().isEmpty()) {
      return node;
    }
    CatalogTable table = node.catalogTable().get();
    Object size = BigInt$.MODULE$.apply(bytes);
    Object stats = table.stats().isEmpty() ? SparkMethod.NEW_STATISTICS.callStatic(size)
        : SparkMethod.COPY_WITH_SIZE.<CatalogStatistics>copy(table.stats().get(), size);
    return SparkMethod.COPY_WITH_CATALOG_TABLE.copy(
        node, Option.apply(SparkMethod.COPY_WITH_STATISTICS.copy(table, Option.apply(stats))));
  }

  @SuppressWarnings("unchecked")
  static HadoopFsRelation copy(HadoopFsRelation old, FileIndex index, Object options) {
    return old.copy(index, old.partitionSchema(), old.dataSchema(), old.bucketSpec(),
        old.fileFormat(), (scala.collection.immutable.Map<String, String>) options,
        old.sparkSession());
  }

  private FileStatusCache cacheWith(Map<Path, List<FileStatus>> listing) {
    JobConf ofIndex = new JobConf(((InMemoryFileIndex) index).hadoopConf());
    return new ListedFiles(listing, sparkCache, FileInputFormat.getInputPathFilter(ofIndex));
  }

  private FileIndex committedIndex(Map<Path, List<FileStatus>> listing) throws IOException {
    InMemoryFileIndex old = (InMemoryFileIndex) index;
    FileStatusCache files = cacheWith(listing);
    // Partitions from the catalog are kept. Other partitions are inferred from the new files.
    InMemoryFileIndex built = newIndex(files, catalogPartitions());
    if (built.leafFiles().isEmpty()) {
      return newIndex(files, Option.apply(old.partitionSpec()));
    }
    String columns = built.partitionSchema().catalogString();
    if (!columns.equals(relation.partitionSchema().catalogString())
        && !columns.equals(old.partitionSchema().catalogString())) {
      throw new IOException("The partition columns of " + roots.get(0) + " have changed to "
          + columns + ". Create the DataFrame again, or run REFRESH TABLE");
    }
    return built;
  }

  private InMemoryFileIndex newIndex(FileStatusCache files, Object partitions) {
    // The query relies on these types. A column that had only nulls would turn new values to null.
    StructType types = new StructType(Arrays.stream(relation.partitionSchema().fields())
        .filter(it -> !it.dataType().equals(DataTypes.NullType)).toArray(StructField[]::new));
    return (InMemoryFileIndex) SparkMethod.NEW_INDEX.callStatic(relation.sparkSession(),
        SparkMethod.ROOT_PATHS.call(index), SparkField.INDEX_OPTIONS.read(index),
        Option.apply(types), files, partitions);
  }

  /** Whether a flag of Spark's file sources is true, as an option or in the session. */
  static boolean isSet(HadoopFsRelation relation, Configuration conf, String name) {
    return Boolean.parseBoolean(setting(relation, conf, name, "false").trim());
  }

  private static String setting(
      HadoopFsRelation relation, Configuration conf, String name, String defaultValue) {
    return option(relation, name, conf.get("spark.sql.files." + name, defaultValue));
  }

  static String option(HadoopFsRelation relation, String name, String defaultValue) {
    Option<String> value = CaseInsensitiveMap$.MODULE$.apply(relation.options()).get(name);
    return value.isEmpty() || value.get() == null ? defaultValue : value.get();
  }
}

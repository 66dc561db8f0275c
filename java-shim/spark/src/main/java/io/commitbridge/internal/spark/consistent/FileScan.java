package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.daemon.CommittedFiles;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.history.ReadHistory;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanPartitions;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogStatistics;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.math.BigInt$;

/** A scan of a file source, to which {@link ConsistentReads} gives the committed files. */
final class FileScan {
  static final String FILE_SET = "commitbridge.internal.file-set";

  /** Has the selected partitions if the relation is a whole table. */
  final ScanSource source;
  private final HadoopFsRelation relation;
  private final boolean isStreaming;
  private final Configuration conf;
  private final FileIndex index;
  private final Map<Path, Object> directories = new LinkedHashMap<>();
  /** The roots that are empty in the index only because nobody has listed them yet. */
  private final Set<Path> unlisted = new HashSet<>();
  private final List<Path> parentsOfFiles = new ArrayList<>();
  private FileStatusCache sparkCache;
  private Optional<UnlistedPartitions> heldBack = Optional.empty();
  private Optional<GlobListing> glob = Optional.empty();
  private SparkListing sparkListing;

  FileScan(HadoopFsRelation relation, ScanSource whole, boolean isStreaming, Configuration conf) {
    this.relation = relation;
    this.isStreaming = isStreaming;
    this.conf = conf;
    source = ScanPartitions.list(whole, Collections.emptyList());
    index = source.index.get();
    if (source.kind != ScanSource.Kind.LISTED) {
      return;
    }
    sparkCache = (FileStatusCache) SparkField.INDEX_CACHE.read(index);
    if (sparkCache instanceof UnlistedPartitions) {
      heldBack = Optional.of((UnlistedPartitions) sparkCache);
      sparkCache = heldBack.get().ofTable;
      source.roots.stream().filter(heldBack.get().paths::contains).forEach(unlisted::add);
    }
    // A relation may have its files already, because some commands optimize their query twice.
    if (!obstacle().isPresent() && relation.options().get(ReadHistory.LISTED_AT).isEmpty()) {
      findDirectories();
    }
  }

  /** Returns the roots or the glob to list, each with its key for {@link KeptListings}. */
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
    return source.isPruned() ? sparkCache : index;
  }

  /** Whether a part of the scan keeps Spark's files even if the daemon answers. */
  boolean hasGap() {
    return !parentsOfFiles.isEmpty() || obstacle().isPresent();
  }

  private void findDirectories() {
    sparkListing = new SparkListing(source);
    boolean isPruned = source.isPruned();
    glob = source.glob()
        .filter(it -> Destination.isBridged(it.pattern, conf)
            && source.roots.stream().allMatch(root -> it.matchOf(root).equals(Optional.of(root))))
        .map(it -> new GlobListing(it, source, sparkListing, SessionReads.of(relation)))
        .filter(it -> !it.directories.isEmpty());
    if (glob.isPresent()) {
      directories.put(glob.get().glob.pattern, sparkListing.files);
      return;
    }
    for (Path root : source.roots) {
      if (source.isFile(root)) {
        parentsOfFiles.add(root.getParent());
      } else if ((isPruned || sparkListing.reads(root)) && Destination.isBridged(root, conf)) {
        directories.put(root, isPruned ? cachedListing(root) : sparkListing.files);
      }
    }
  }

  /** Returns the directories that the daemon should list. */
  Set<Path> requested() {
    return glob.map(it -> it.directories).orElse(directories.keySet());
  }

  /** Returns the requested directories whose subdirectories count too. */
  Set<Path> trees() {
    return glob.map(it -> it.trees).orElse(directories.keySet());
  }

  /** Returns true if the scan now needs more directories than those that were listed. */
  boolean widen(Set<Path> served) throws IOException {
    return glob.isPresent() && served.containsAll(requested()) && glob.get().widen(conf);
  }

  /** Adds the scan's files from the daemon's result, or Spark's own if no job has changed them. */
  void addTo(Listing listing, CommittedFiles result) {
    for (Path root : directories.keySet()) {
      Optional<List<FileStatus>> files = glob.isPresent() ? glob.get().select(result.files)
          : Optional.ofNullable(result.files.get(root));
      if (files.isPresent()) {
        listing.files.put(
            root, result.header.getUnchanged() ? new ArrayList<>(ownFiles(root)) : files.get());
      } else if (glob.isPresent() && !Collections.disjoint(result.files.keySet(), requested())) {
        listing.failed.add(root);
      }
    }
  }

  private List<FileStatus> ownFiles(Path root) {
    return !glob.isPresent() ? sparkListing.dataFiles(root) : source.roots.stream()
        .flatMap(it -> sparkListing.dataFiles(it).stream()).collect(Collectors.toList());
  }

  private Object cachedListing(Path partition) {
    return sparkCache.getLeafFiles(partition).<Object>getOrElse(() -> sparkListing.files);
  }

  /** Whether Spark has itself listed exactly these files in one of the scan's directories. */
  boolean hasListed(Path directory, List<FileStatus> files) {
    return directories.containsKey(directory) && !unlisted.contains(directory)
        && sparkListing.isEqual(ownFiles(directory), files);
  }

  boolean hasListedPartition(Path partition, List<FileStatus> files) {
    return sparkListing.isEqual(sparkListing.dataFilesIn(partition), files);
  }

  /** Shares a new listing with Spark, whose cache gets the partitions that it has not listed. */
  void take(Listing listing) {
    Map<Path, List<FileStatus>> files =
        unlisted.isEmpty() ? Collections.emptyMap() : filesByRoot(listing.files);
    for (Map.Entry<Path, Object> directory : directories.entrySet()) {
      Path root = directory.getKey();
      if (!listing.files.containsKey(root)) {
        continue;
      }
      sparkListing.deduplicate(listing.files.get(root));
      if (unlisted.contains(root)) {
        if (sparkCache.getLeafFiles(root).isEmpty()) {
          sparkCache.putLeafFiles(root, files.get(root).toArray(new FileStatus[0]));
        }
        directory.setValue(cachedListing(root));
      }
    }
  }

  /** If the daemon lists no partition of a whole table, later queries need not select them here. */
  void rememberIfUnserved(Listing listing) {
    if (index != relation.location() && !isServedBy(listing) && !listing.hasFailedFor(this)) {
      heldBack.ifPresent(UnlistedPartitions::markUnserved);
    }
  }

  private boolean isServedBy(Listing listing) {
    return directories.keySet().stream().anyMatch(listing.files::containsKey);
  }

  /** Passes on the paths that the daemon cannot correct, each time with the reason. */
  void reportGaps(BiConsumer<List<Path>, String> report) {
    // The roots of a stream are the files of one batch.
    obstacle().ifPresent(obstacle -> report.accept(source.roots.stream()
        .map(root -> isStreaming && !root.isRoot() ? root.getParent() : root)
        .collect(Collectors.toList()), obstacle));
    if (!source.infersSchema()) {
      report.accept(parentsOfFiles, "it names files. Read their directory instead");
    }
    if (!source.table.isPresent() && directories.size() > 1) {
      report.accept(new ArrayList<>(directories.keySet()), "a list of directories leaves out the"
          + " directories that a job adds. Read the table's directory with a filter instead");
    }
  }

  /** Whether the partitions that the scan's filter selects have any of the files. */
  boolean opensAny(Listing listing, Set<Path> files) throws IOException {
    return Plans.selectedFiles(committedIndex(listing.files), source.filters).stream()
        .anyMatch(file -> files.contains(file.getPath()));
  }

  private Optional<String> obstacle() {
    if (isStreaming) {
      return Optional.of("a streaming source lists its own files");
    }
    if (source.kind != ScanSource.Kind.LISTED) {
      return Optional.of(
          "its files come from " + index.getClass().getName() + " and not from the daemon");
    }
    return Optional.of("ignoredPathSegmentRegex is set, and the daemon lists no hidden files")
        .filter(any -> source.hasOtherHiddenNames(conf));
  }

  /** Returns the directories that have no files in a listing. */
  List<Path> missingIn(Listing listing) {
    List<Path> missing = new ArrayList<>(directories.keySet());
    missing.removeIf(listing.files::containsKey);
    return missing;
  }

  /**
   * Returns the scan with the daemon's files. The other roots keep Spark's files.
   *
   * @param fileSets numbers the sets of files in a query. Spark reuses the result of an equal scan,
   *     so scans of different files must differ.
   */
  LogicalPlan withFiles(LogicalRelation node, Listing listing, long listedNanos,
      Map<Object, Integer> fileSets, ReadPolicy policy) throws IOException {
    boolean isPruned = index == relation.location();
    if (!isServedBy(listing) && (unlisted.isEmpty() || !isPruned)) {
      return node;
    }
    if (policy.reportsGaps() && isServedBy(listing)) {
      refuseSkipping();
    }
    // A strict read needs an index of its own, because another thread may refresh Spark's.
    boolean keepsIndex = !policy.listsForEachQuery() && unlisted.isEmpty()
        && directories.keySet().stream().allMatch(
            root -> !listing.files.containsKey(root) || hasListed(root, listing.files.get(root)));
    FileIndex committed = keepsIndex ? index : committedIndex(listing.files);
    if (!keepsIndex) {
      ScanSchemas.check(node, index, committed);
    }
    // Indexes with equal roots are equal. Without a new option, Spark would keep the old scan.
    Map<String, String> added = new LinkedHashMap<>();
    boolean isWhole =
        parentsOfFiles.isEmpty() && missingIn(listing).isEmpty() && !directories.isEmpty();
    long sinceNanos = glob.map(it -> it.fixedNanos.orElse(listedNanos)).orElse(listedNanos);
    added.put(ReadHistory.LISTED_AT, isWhole ? Long.toString(sinceNanos) : "");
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
      if (source.isSet(name, conf)) {
        throw new IOException("With " + name + ", the scan of " + source.roots.get(0)
            + " would skip the files that a concurrent overwrite deletes. Set that option and"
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

  /** Returns what Spark's own listing of each root would be, if it had only whole jobs. */
  private Map<Path, List<FileStatus>> filesByRoot(Map<Path, List<FileStatus>> listing) {
    Predicate<Path> filter = source.pathFilter().orElse(any -> true);
    Map<Path, List<FileStatus>> files = new LinkedHashMap<>();
    directories.keySet().stream().filter(listing::containsKey).forEach(root -> files.putAll(
        glob.isPresent() ? glob.get().byRoot(listing.get(root))
            : Collections.singletonMap(root, listing.get(root))));
    files.replaceAll((root, listed) ->
        Stream.concat(listed.stream(), sparkListing.otherFiles(root).stream())
            .filter(file -> filter.test(file.getPath()))
            .collect(Collectors.toList()));
    return files;
  }

  private FileIndex committedIndex(Map<Path, List<FileStatus>> listing) throws IOException {
    Map<Path, List<FileStatus>> byRoot = filesByRoot(listing);
    List<Path> roots =
        glob.isPresent() && !byRoot.isEmpty() ? new ArrayList<>(byRoot.keySet()) : source.roots;
    if (glob.isPresent() && listing.containsKey(glob.get().glob.pattern)) {
      roots.forEach(root -> byRoot.putIfAbsent(root, Collections.emptyList()));
    }
    FileStatusCache files = new ListedFiles(byRoot, sparkCache);
    // Partitions from the catalog are kept. Other partitions are inferred from the new files.
    FileIndex built = newIndex(roots, files, source.partitionSpec());
    if (source.withIndex(built).files().isEmpty()) {
      return newIndex(roots, files, Option.apply(source.listedPartitions()));
    }
    String columns = built.partitionSchema().catalogString();
    if (!columns.equals(relation.partitionSchema().catalogString())
        && !columns.equals(index.partitionSchema().catalogString())) {
      throw new IOException("The partition columns of " + roots.get(0) + " have changed to "
          + columns + ". Create the DataFrame again, or run REFRESH TABLE");
    }
    return built;
  }

  private FileIndex newIndex(List<Path> roots, FileStatusCache files, Object partitions) {
    // The query relies on these types. A column that had only nulls would turn new values to null.
    StructType types = new StructType(Arrays.stream(relation.partitionSchema().fields())
        .filter(it -> !it.dataType().equals(DataTypes.NullType)).toArray(StructField[]::new));
    return (FileIndex) SparkMethod.NEW_INDEX.callStatic(relation.sparkSession(),
        ByName.seq(roots), SparkField.INDEX_OPTIONS.read(index), Option.apply(types), files,
        partitions);
  }
}

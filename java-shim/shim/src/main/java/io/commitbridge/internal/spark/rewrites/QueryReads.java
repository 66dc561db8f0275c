package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.proto.v1.ReadDirectory;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.internal.SessionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the files that the query of an overwrite has read, also in subqueries and cached inputs. A
 * write names none if it has no query, or if the check is off. See docs/decisions/0098.
 */
final class QueryReads {
  private static final Logger LOG = LoggerFactory.getLogger(QueryReads.class);
  /** The most files whose dates are worth a listing, which then takes one request. */
  private static final int MAX_DATED_FILES = 1_000;
  private static final String HIVE_SCAN = "its query reads the table through a Hive SerDe";

  private final SparkSession session;
  private final QueryExecution query;
  private final Place destination;
  private final Configuration conf;
  private final boolean keepsNewFiles;
  /** The scans that the commit has named. */
  private final List<ListedScan> named = new ArrayList<>();
  private final Set<String> warnings = new HashSet<>();
  private boolean mayHaveOnlyCopy;

  QueryReads(SparkSession session, QueryExecution query, Path destination, Configuration conf,
      boolean keepsNewFiles) {
    this.session = session;
    this.query = query;
    this.destination = Place.of(destination);
    this.conf = conf;
    this.keepsNewFiles = keepsNewFiles;
  }

  /** Returns why the new files of the destination are unknown, or null if they are known. */
  String obstacle() {
    if (Plans.nodes(query.analyzed()).stream()
        .anyMatch(node -> node instanceof LogicalRDD || node instanceof ExternalRDD)) {
      return "its query has a checkpoint or an RDD, which may hold rows of the table";
    }
    if (hasHiveScan(Plans.nodes(query.analyzed()))) {
      return HIVE_SCAN;
    }
    List<ListedScan> scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> !isNear(scan));
    return scans.isEmpty() ? "its query has no scan of the destination" : selectionIn(scans);
  }

  /**
   * Describes how the query takes rows from the replaced directories with a scan that would not
   * show a new file, or returns null. Call it after the last task.
   */
  String uncheckedRead(Collection<Path> directories) {
    Places replaced = new Places(directories);
    InputRelations inputs = new InputRelations(query.analyzed(), destination, replaced);
    if (inputs.onlyFiltersByReplaced()) {
      return null;
    }
    ReplacedScans planned = new ReplacedScans(query, destination, replaced);
    if (planned.hasHiveScan() && hasHiveScan(inputs.nodesOutsideFilterValues())) {
      return HIVE_SCAN;
    }
    List<ListedScan> scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> !isNear(scan) && !hasRootsIn(scan, replaced));
    if (scans.isEmpty() && planned.hasFileScan()) {
      return "its scan of the destination is not in Spark's physical plan, as in a recursive CTE";
    }
    scans.removeIf(scan -> scan.files() == null
        || scan.files().stream().noneMatch(file -> replaced.holds(Place.around(file))));
    return selectionIn(scans);
  }

  /** Whether the query's plan has a file scan that may read the replaced directories. */
  boolean plansScanOf(Collection<Path> directories) {
    return new ReplacedScans(query, destination, new Places(directories)).hasFileScan();
  }

  boolean hasRddOfFiles() {
    return RddInputs.readFiles(query.analyzed());
  }

  private boolean hasHiveScan(List<LogicalPlan> nodes) {
    return nodes.stream().anyMatch(node -> node instanceof HiveTableRelation
        && isNear(((HiveTableRelation) node).tableMeta(), destination));
  }

  /** Describes the first of these scans that leaves files out on purpose, or returns null. */
  private String selectionIn(List<ListedScan> scans) {
    return scans.stream()
        .map(scan -> namesFiles(scan.index) ? "names single files" : scan.selection(conf))
        .filter(Objects::nonNull).findFirst()
        .map(selection -> "its scan of the destination " + selection).orElse(null);
  }

  private static boolean namesFiles(FileIndex index) {
    return index instanceof InMemoryFileIndex && Plans.roots(index).stream()
        .anyMatch(root -> ((InMemoryFileIndex) index).leafFiles().contains(root));
  }

  private boolean isNear(ListedScan scan) {
    return isNear(scan.index) || isNear(scan.partitionedTable(), destination);
  }

  private boolean isNear(FileIndex index) {
    return Plans.roots(index).stream().anyMatch(it -> Place.of(it).overlaps(destination));
  }

  static boolean isNear(CatalogTable table, Place destination) {
    return table != null && table.storage().locationUri()
        .exists(uri -> Place.of(new Path(uri)).overlaps(destination));
  }

  /**
   * Returns what the query has read of the directories that its commit replaces. Call it after the
   * last task. The result is null if scans of the destination were planned, but none has run.
   */
  List<ReadDirectory> of(Collection<Path> directories) throws IOException {
    Places replaced = new Places(directories);
    // A scan that only gives a filter its value, as in WHERE day >= (SELECT max(day) FROM t), is no
    // read. But a job that keeps new files has asked for the comparison of every scan.
    if (!keepsNewFiles
        && new InputRelations(query.analyzed(), destination, replaced).onlyFiltersByReplaced()) {
      return Collections.emptyList();
    }
    CurrentFiles current = new CurrentFiles(replaced, conf);
    long startMs =
        query.tracker().phases().apply(QueryPlanningTracker.OPTIMIZATION()).startTimeMs();
    OwnWrites own = new OwnWrites(
        History.OF_DRIVER.jobsBefore(WriteAuthor.of(session), query.id(), startMs),
        place -> place.overlaps(destination) || replaced.holds(place));
    List<DirectoryReads> all = new ArrayList<>();
    boolean isPlanned = false;
    boolean hasRun = false;
    for (ListedScan scan : QueryScans.of(query.executedPlan())) {
      if (!mayTouch(scan, replaced) || scan.selection(conf) != null) {
        continue;
      }
      List<FileStatus> files = scan.files();
      isPlanned |= isNear(scan);
      hasRun |= files != null && isNear(scan);
      DirectoryReads reads = files == null ? new DirectoryReads()
          : readsOf(scan, files, replaced, current, own, startMs);
      if (!reads.places().isEmpty()) {
        correct(scan, reads, current, own);
        all.add(reads);
        named.add(scan);
      }
    }
    if (destination.hasScheme("file")) {
      for (Place place : all.stream().flatMap(reads -> reads.places().stream())
          .map(replaced::holderOf).collect(Collectors.toSet())) {
        SymbolicLinks.refuseIn(replaced.pathOf(place).toUri().getPath());
      }
    }
    return isPlanned && !hasRun ? null : DirectoryReads.merge(all, destination, replaced);
  }

  /** Leaves out the query's other tables. A catalog's partitions can be anywhere, so they count. */
  private boolean mayTouch(ListedScan scan, Places replaced) {
    return !(scan.index instanceof InMemoryFileIndex) || isNear(scan) || hasRootsIn(scan, replaced);
  }

  private static boolean hasRootsIn(ListedScan scan, Places replaced) {
    return new Places(Plans.roots(scan.index)).overlaps(replaced);
  }

  private DirectoryReads readsOf(ListedScan scan, List<FileStatus> files, Places replaced,
      CurrentFiles current, OwnWrites own, long startMs) throws IOException {
    SessionState state = Catalogs.state(session);
    ZoneId zone = DateTimeUtils.getZoneId(state.conf().sessionLocalTimeZone());
    ScanExtents extents =
        new ScanExtents(scan, files, new PartitionFilter(scan.partitionFilters(), zone), replaced);
    CatalogTable table = scan.partitionedTable();
    if (table == null) {
      return extents.ofPaths();
    }
    DirectoryReads reads = extents.ofCatalog(table, isNear(table, destination), state, current,
        file -> isOlder(file, startMs) || own.writerOf(file) != null);
    List<FileStatus> unknown = extents.filesOfUnknownPartitions();
    if (!unknown.isEmpty()) {
      warnOnce("deletes " + unknown.size() + " files that the query has not read, because the"
          + " catalog has no partition at " + unknown.get(0).getPath().getParent() + ". To include"
          + " such rows, first run ALTER TABLE RECOVER PARTITIONS");
    }
    return reads;
  }

  /** Whether the commit has named a scan that takes its partitions from the catalog. */
  boolean hasReadByCatalog() {
    return named.stream().anyMatch(scan -> scan.partitionedTable() != null);
  }

  /** A date in whole seconds may have been rounded down, past the start of the statement. */
  private static boolean isOlder(FileStatus file, long startMs) {
    long dateMs = file.getModificationTime();
    long precisionMs = OwnWrites.DATE_PRECISION_MS;
    return dateMs + (dateMs % precisionMs == 0 ? precisionMs : 0) <= startMs;
  }

  /** Takes into account what Spark's listing cannot tell. Most scans need no new listing. */
  private void correct(ListedScan scan, DirectoryReads reads, CurrentFiles current, OwnWrites own)
      throws IOException {
    // With keep-new-files, the session's own later files are not added to the read. Its appends
    // must be kept, and its overwrites must cause a refusal.
    boolean outlivesFiles = scan.outlivesFiles(conf);
    boolean missesOwn = !keepsNewFiles && (outlivesFiles || own.mayBeMissedBy(reads));
    boolean needsDates = needsDates(reads);
    if (!missesOwn && !needsDates && !outlivesFiles) {
      return;
    }
    DirectoryReads present = current.around(reads.places());
    if (outlivesFiles) {
      allowEmptied(scan, reads, present, own);
    }
    int unread = missesOwn ? own.addTo(reads, present) : 0;
    if (unread > 0) {
      warnOnce("deletes " + unread + " files that this application has written and the query has"
          + " not read. To include such rows, first refresh the table, add their partitions, or"
          + " read the path again");
    }
    if (needsDates) {
      reads.withFiles().forEach(it -> markRewritten(reads.filesIn(it), present.filesIn(it)));
    }
  }

  /**
   * A program may cache its input and delete it. The cache then has the only copy of the rows. A
   * compaction gets no such exception, because it would keep a second copy that another job made.
   */
  private void allowEmptied(
      ListedScan scan, DirectoryReads reads, DirectoryReads present, OwnWrites own) {
    for (Place place : reads.withFiles()) {
      Map<String, FileStatus> now = present.filesIn(place);
      if (now.keySet().containsAll(reads.filesIn(place).keySet())) {
        continue;
      }
      if (!keepsNewFiles && now.values().stream().allMatch(file -> own.writerOf(file) != null)) {
        warnOnce("has read files in " + place + " that are gone, and may restore their rows");
        reads.filesIn(place).keySet().retainAll(now.keySet());
      } else {
        mayHaveOnlyCopy |= scan.isCached;
      }
    }
  }

  /** A query may scan the same files several times. */
  private void warnOnce(String warning) {
    if (warnings.add(warning)) {
      LOG.warn("The overwrite of {} {}", destination, warning);
    }
  }

  /** Whether a cache may hold rows whose files are gone. A refresh would discard those rows. */
  boolean mayHaveOnlyCopy() {
    return mayHaveOnlyCopy;
  }

  /** On other stores, the connector and the daemon may take a file's date from different fields. */
  private boolean needsDates(DirectoryReads reads) {
    int count = reads.withFiles().stream().mapToInt(place -> reads.filesIn(place).size()).sum();
    return (destination.hasScheme("s3") || destination.hasScheme("file"))
        && count <= MAX_DATED_FILES
        && reads.withFiles().stream().flatMap(place -> reads.filesIn(place).values().stream())
            .anyMatch(QueryReads::mayBeRewrittenUnnoticed);
  }

  private static boolean mayBeRewrittenUnnoticed(FileStatus file) {
    return DirectoryReads.etagOf(file).isEmpty()
        && !FinishedJob.UUID.matcher(file.getPath().getName()).find();
  }

  /** Names a file that has a later date now as empty, so that the daemon finds it changed. */
  private static void markRewritten(Map<String, FileStatus> read, Map<String, FileStatus> present) {
    read.replaceAll((name, file) -> mayBeRewrittenUnnoticed(file) && present.containsKey(name)
        && present.get(name).getModificationTime() - file.getModificationTime()
            >= OwnWrites.DATE_PRECISION_MS
        ? new FileStatus(0, false, 1, 0, 0, file.getPath()) : file);
  }

  /** Makes Spark list and cache again what the commit has named, so that a retry can succeed. */
  void refresh() {
    Set<FileIndex> indexes = Collections.newSetFromMap(new IdentityHashMap<>());
    // A cached query has indexes of its own, and a consistent read has replaced the DataFrame's.
    named.forEach(scan -> indexes.add(scan.index));
    for (LogicalPlan node : Plans.nodes(query.analyzed())) {
      HadoopFsRelation source = Plans.fileSource(node);
      if (source != null && isNear(source.location())) {
        indexes.add(source.location());
      }
    }
    indexes.forEach(FileIndex::refresh);
    for (FileIndex index : indexes) {
      Plans.roots(index).stream().limit(1)
          .forEach(root -> session.catalog().refreshByPath(root.toString()));
    }
  }
}

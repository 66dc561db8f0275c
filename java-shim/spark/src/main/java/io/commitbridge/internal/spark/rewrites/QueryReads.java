package io.commitbridge.internal.spark.rewrites;

import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_NAMED_FILES;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.rewrites.Copies.Copy;
import io.commitbridge.proto.v1.ReadDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the files that the query of an overwrite has read, also in subqueries, in cached inputs and
 * through the session's copies. See docs/design/rewrites.md#the-reads-of-a-spark-query.
 */
final class QueryReads {
  private static final Logger LOG = LoggerFactory.getLogger(QueryReads.class);
  /** The most files whose dates are worth a listing, which then takes one request. */
  private static final int MAX_DATED_FILES = 1_000;

  private final SparkSession session;
  private final QueryExecution query;
  private final Place destination;
  private final Places whole;
  private final Configuration conf;
  private final boolean keepsNewFiles;
  /** The scans that the commit has named. */
  private final List<Scan> named = new ArrayList<>();
  private boolean hasNamedCopies;
  private boolean hasWarned;
  private boolean mayHaveOnlyCopy;

  QueryReads(SparkSession session, QueryExecution query, Path destination, Configuration conf,
      boolean keepsNewFiles) {
    this.session = session;
    this.query = query;
    this.destination = Place.of(destination);
    whole = new Places(Collections.singleton(destination));
    this.conf = conf;
    this.keepsNewFiles = keepsNewFiles;
  }

  /** Returns why the new files of the destination are unknown, or null if they are known. */
  String obstacle() {
    if (Plans.nodes(query.analyzed()).stream()
        .anyMatch(node -> node instanceof LogicalRDD || node instanceof ExternalRDD)) {
      return "its query has a checkpoint or an RDD, which may hold rows of the table";
    }
    List<Scan> scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> !isNear(scan));
    return scans.isEmpty() ? "its query has no scan of the destination"
        : describe(scans, Scan::selection);
  }

  /**
   * Describes how the query takes rows from the replaced directories with a scan that would not
   * show a new file, or returns null. Call it after the last task.
   */
  String uncheckedRead(Collection<Path> directories) {
    Places replaced = new Places(directories);
    InputRelations relations = new InputRelations(query.analyzed());
    if (relations.onlyFiltersBy(replaced) || relations.onlyFiltersBy(whole)) {
      return null;
    }
    ReplacedScans planned = new ReplacedScans(query, destination, replaced);
    List<Scan> scans = new QueryInputs(session, query).scans;
    scans.removeIf(scan -> !isNear(scan) && !scan.places().overlaps(replaced));
    if (planned.hasHiveScan()
        && scans.stream().anyMatch(scan -> scan instanceof HiveScan && scan.files() == null)) {
      return "its query " + HiveScan.CAUSE + ", and Commitbridge's extension has not listed it";
    }
    if (scans.isEmpty() && (planned.hasFileScan() || planned.hasHiveScan())) {
      return "its scan of the destination is not in Spark's physical plan, as in a recursive CTE";
    }
    scans.removeIf(scan -> scan.blindSpot() == null || scan.files() == null
        || Places.around(scan.files()).stream().noneMatch(replaced::holds));
    return describe(scans, Scan::blindSpot);
  }

  /** Whether the query's plan has a file scan that may read the replaced directories. */
  boolean plansScanOf(Collection<Path> directories) {
    return new ReplacedScans(query, destination, new Places(directories)).hasFileScan();
  }

  boolean hasRddOfFiles() {
    return RddInputs.readFiles(query.analyzed());
  }

  /** Returns the first cause that one of the scans has, or null. */
  private static String describe(List<Scan> scans, Function<Scan, String> cause) {
    return scans.stream().map(cause).filter(Objects::nonNull).findFirst()
        .map(it -> "its scan of the destination " + it).orElse(null);
  }

  private boolean isNear(Scan scan) {
    return scan.places().overlaps(whole);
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
    Replaced replaced = new Replaced(destination, directories, session, conf);
    QueryInputs inputs = new QueryInputs(session, query);
    long startMs =
        query.tracker().phases().apply(QueryPlanningTracker.OPTIMIZATION()).startTimeMs();
    OwnWrites own = ownWrites(replaced, startMs);
    List<DirectoryReads> all = new ArrayList<>();
    boolean isPlanned = false;
    boolean hasRun = false;
    // A job that keeps new files has asked for the comparison of every scan.
    for (Scan scan : keepsNewFiles ? QueryScans.of(query.executedPlan()) : inputs.scans) {
      List<FileStatus> files = scan.files();
      isPlanned |= scan instanceof ListedScan && isNear(scan);
      hasRun |= files != null && isNear(scan);
      DirectoryReads reads = files == null ? new DirectoryReads() : readsOf(scan, files, replaced);
      if (!reads.places().isEmpty()) {
        correct(scan, reads, replaced, own);
        all.add(reads);
        named.add(scan);
      }
    }
    // A copy has missed the very files that such a job must keep.
    Map<Set<Copy>, List<FileStatus>> copies =
        keepsNewFiles ? Collections.emptyMap() : inputs.copies();
    for (Map.Entry<Set<Copy>, List<FileStatus>> input : copies.entrySet()) {
      CopiedReads copied = new CopiedReads(Copies.OF_DRIVER.scansBehind(
          input.getKey(), destination, hasSetAside(input.getValue(), replaced)), replaced);
      if (copied.isNear()) {
        all.add(copied.find(ownWrites(replaced, Long.MAX_VALUE)));
        hasNamedCopies = true;
      }
    }
    if (destination.hasScheme("file")) {
      for (Place place : all.stream().flatMap(reads -> reads.places().stream())
          .map(replaced.places::holderOf).collect(Collectors.toSet())) {
        SymbolicLinks.refuseIn(replaced.places.pathOf(place).toUri().getPath());
      }
    }
    return isPlanned && !hasRun && (keepsNewFiles || plansScanOf(directories)) ? null
        : DirectoryReads.merge(all, destination, replaced.places);
  }

  /** Tests that files are outside both the replaced directories and the scan that made them. */
  private Predicate<EarlierScan> hasSetAside(List<FileStatus> files, Replaced replaced) {
    Replaced aside = new Replaced(destination,
        files.stream().map(it -> it.getPath().getParent()).collect(Collectors.toSet()), session,
        conf);
    if (files.isEmpty() || aside.places.overlaps(replaced.places)) {
      return scan -> false;
    }
    return scan -> {
      DirectoryReads reads = new DirectoryReads();
      scan.scope.cover(reads, aside);
      return reads.places().isEmpty();
    };
  }

  private OwnWrites ownWrites(Replaced replaced, long endedByMs) {
    return new OwnWrites(
        History.OF_DRIVER.jobsBefore(WriteAuthor.of(session), query.id(), endedByMs),
        place -> place.overlaps(destination) || replaced.places.holds(place));
  }

  /** Names the files that a scan has read, and those that it leaves out on purpose. */
  private DirectoryReads readsOf(Scan scan, List<FileStatus> files, Replaced replaced)
      throws IOException {
    DirectoryReads reads = new DirectoryReads();
    ScanScope scope = scan.scope(QueryInputs.filterOf(scan, session));
    if (scope == null) {
      return reads;
    }
    DirectoryReads given = new DirectoryReads();
    files.forEach(file -> given.add(Place.around(file), file));
    given.withFiles().stream().filter(replaced.places::holds)
        .forEach(place -> given.filesIn(place).values().forEach(file -> reads.add(place, file)));
    boolean isExact = scope.cover(reads, replaced);
    if (reads.places().isEmpty()) {
      return reads;
    }
    for (FileStatus file : scan.skippedFiles(scope.filter, given)) {
      if (reads.covers(Place.around(file))) {
        reads.add(Place.around(file), file);
      }
    }
    DirectoryReads present = isExact ? new DirectoryReads() : replaced.filesAround(reads.places());
    for (Place place : present.withFiles()) {
      if (!reads.covers(place)) {
        continue;
      }
      if (reads.filesIn(place).isEmpty() && !scope.filter.accepts(place)) {
        reads.setExtent(place, READ_EXTENT_NAMED_FILES);
        continue;
      }
      present.filesIn(place).forEach((name, file) -> {
        if (!reads.filesIn(place).containsKey(name) && !scope.wouldRead(file, replaced)) {
          reads.add(place, file);
        }
      });
    }
    return reads;
  }

  /** Whether the commit has named a scan that may have taken its partitions from the catalog. */
  boolean mayHaveReadByCatalog() {
    return hasNamedCopies || named.stream().anyMatch(scan -> scan.partitionedTable() != null);
  }

  boolean hasNamedCopies() {
    return hasNamedCopies;
  }

  /** Takes into account what Spark's listing cannot tell. Most scans need no new listing. */
  private void correct(Scan scan, DirectoryReads reads, Replaced replaced, OwnWrites own)
      throws IOException {
    // With keep-new-files, the session's own overwrites must cause a refusal.
    boolean outlivesFiles = scan.outlivesFiles(conf);
    boolean missesOwn = !keepsNewFiles && (outlivesFiles || own.mayBeMissedBy(reads));
    boolean needsDates = needsDates(reads);
    if (!missesOwn && !needsDates && !outlivesFiles) {
      return;
    }
    DirectoryReads present = replaced.filesAround(reads.places());
    if (outlivesFiles) {
      allowEmptied(scan, reads, present, own);
    }
    if (missesOwn) {
      own.addTo(reads, present, query.id());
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
      Scan scan, DirectoryReads reads, DirectoryReads present, OwnWrites own) {
    for (Place place : reads.withFiles()) {
      Map<String, FileStatus> now = present.filesIn(place);
      if (now.keySet().containsAll(reads.filesIn(place).keySet())) {
        continue;
      }
      mayHaveOnlyCopy |= scan.isCached;
      if (!keepsNewFiles && now.values().stream().allMatch(file -> own.writerOf(file) != null)) {
        if (!hasWarned && !own.mayHaveReplaced(place)) {
          hasWarned = true;
          LOG.warn("The overwrite of {} has read files in {} that are gone, and may restore their"
              + " rows", destination, place);
        }
        reads.filesIn(place).keySet().retainAll(now.keySet());
      }
    }
  }

  /** Whether a cache may hold rows whose files are gone. A refresh would discard those rows. */
  boolean mayHaveOnlyCopy() {
    return mayHaveOnlyCopy;
  }

  /** On other stores, the connector and the daemon may take a file's date from different fields. */
  static boolean hasComparableDates(Place place) {
    return place.hasScheme("s3") || place.hasScheme("file");
  }

  private boolean needsDates(DirectoryReads reads) {
    int count = reads.withFiles().stream().mapToInt(place -> reads.filesIn(place).size()).sum();
    return hasComparableDates(destination) && count <= MAX_DATED_FILES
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
    // A cached query has indexes of its own, and a consistent read has replaced the DataFrame's.
    for (LogicalPlan node : Plans.nodes(query.analyzed())) {
      HadoopFsRelation source = Plans.fileSource(node);
      if (source != null && Plans.roots(source.location()).stream()
          .anyMatch(root -> Place.of(root).overlaps(destination))) {
        ListedScan.refresh(source.location(), session);
      }
    }
    named.forEach(scan -> scan.refresh(session));
  }
}

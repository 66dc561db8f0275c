package io.commitbridge.internal.spark.rewrites;

import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_NAMED_FILES;

import io.commitbridge.internal.daemon.OnlyCopy;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.spark.scans.ScanSource.Kind;
import io.commitbridge.proto.v1.ReadDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.apache.spark.sql.execution.QueryExecution;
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

  private final QueryInputs inputs;
  private final SparkSession session;
  private final QueryExecution query;
  private final Place destination;
  private final Places whole;
  private final Configuration conf;
  private final boolean keepsNewFiles;
  /** The scans that the commit has named. */
  final List<ExecutedScan> named = new ArrayList<>();
  /** Where the scans have looked, and what they have found. */
  final List<ScanScope> scopes = new ArrayList<>();
  final List<DirectoryReads> all = new ArrayList<>();
  Replaced replaced;
  QueryCopies copies;
  OnlyCopy onlyCopy = OnlyCopy.NO;
  /** Whether a cache may hold rows whose files are gone. A refresh would discard those rows. */
  boolean mayHaveOnlyCopy;
  private boolean hasWarned;

  QueryReads(SparkSession session, QueryExecution query, Path destination, Configuration conf,
      boolean keepsNewFiles) {
    this.session = session;
    this.query = query;
    inputs = new QueryInputs(query);
    this.destination = Place.of(destination);
    whole = new Places(Collections.singleton(destination));
    this.conf = conf;
    this.keepsNewFiles = keepsNewFiles;
  }

  /** Returns why the new files of the destination are unknown. */
  Optional<String> obstacle() {
    if (inputs.hasRdd()) {
      return Optional.of("its query has a checkpoint or an RDD, which may hold rows of the table");
    }
    List<ExecutedScan> scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> !scan.places.overlaps(whole));
    return scans.isEmpty() ? Optional.of("its query has no scan of the destination")
        : describe(scans.stream().map(ExecutedScan::selection));
  }

  /**
   * Describes how the query takes rows from the replaced directories with a scan that would not
   * show a new file. Call it after the last task.
   */
  Optional<String> uncheckedRead(Collection<Path> directories) {
    Places replaced = new Places(directories);
    if (inputs.onlyFiltersBy(replaced) || inputs.onlyFiltersBy(whole)) {
      return Optional.empty();
    }
    List<ExecutedScan> scans = inputs.scans();
    scans.removeIf(scan -> !scan.places.overlaps(whole) && !scan.places.overlaps(replaced));
    if (scans.stream().anyMatch(it -> it.source.kind == Kind.HIVE && !it.files.isPresent())
        && inputs.plannedScansOf(replaced, destination).anyMatch(it -> it.kind == Kind.HIVE)) {
      return Optional.of("its query " + ExecutedScan.THROUGH_SERDE
          + ", and Commitbridge's extension has not listed it");
    }
    if (scans.isEmpty()) {
      return inputs.plannedScansOf(replaced, destination).findAny().map(any ->
          "its scan of the destination is not in Spark's physical plan, as in a recursive CTE");
    }
    return describe(scans.stream().map(scan -> scan.blindSpot().filter(any -> scan.files.isPresent()
        && !SeveralPaths.of(session).listedMs(scan.source).isPresent()
        && scan.files.get().stream().map(Place::around).anyMatch(replaced::holds))));
  }

  private static Optional<String> describe(Stream<Optional<String>> causes) {
    return causes.filter(Optional::isPresent).findFirst()
        .map(cause -> "its scan of the destination " + cause.get());
  }

  /**
   * Returns what the query has read of the directories that its commit replaces. Call it after the
   * last task. It returns nothing if scans of the destination were planned, but none has run.
   */
  Optional<List<ReadDirectory>> of(Collection<Path> directories) throws IOException {
    replaced = new Replaced(destination, directories, session, conf);
    // A job that keeps new files has asked for the comparison of every scan.
    List<ExecutedScan> scans = keepsNewFiles ? QueryScans.of(query.executedPlan()) : inputs.scans();
    copies = new QueryCopies(session, inputs, scans, replaced, conf);
    long startMs =
        query.tracker().phases().apply(QueryPlanningTracker.OPTIMIZATION()).startTimeMs();
    OwnWrites own = new OwnWrites(
        History.OF_DRIVER.jobsBefore(WriteAuthor.of(session), query.id(), startMs), replaced,
        query.id(), copies::repeats);
    for (ExecutedScan scan : scans) {
      DirectoryReads reads = readsOf(scan);
      if (!reads.places().isEmpty()) {
        correct(scan, reads, own);
        all.add(reads);
        named.add(scan);
      }
    }
    // A copy has missed the very files that such a job must keep.
    if (!keepsNewFiles) {
      copies.find(own, all);
      all.addAll(copies.all);
      scopes.addAll(copies.scopes);
      onlyCopy = onlyCopy == OnlyCopy.NO ? copies.onlyCopy : onlyCopy;
    }
    replaced.refuseLinksAround(
        all.stream().flatMap(reads -> reads.places().stream()).collect(Collectors.toSet()));
    scans.removeIf(scan -> !scan.places.overlaps(whole));
    boolean isUnknown = scans.stream().anyMatch(scan -> scan.source.kind != Kind.HIVE)
        && scans.stream().noneMatch(scan -> scan.files.isPresent())
        && (keepsNewFiles || inputs.plansFileScanOf(replaced.places, destination));
    return isUnknown ? Optional.empty()
        : Optional.of(DirectoryReads.merge(all, destination, replaced.places, keepsNewFiles));
  }

  /** Names the read files and, except in a compaction, those that are left out on purpose. */
  private DirectoryReads readsOf(ExecutedScan scan) throws IOException {
    ScanScope scope = scan.scope(session).orElse(null);
    if (scope == null) {
      return new DirectoryReads();
    }
    scopes.add(scope);
    DirectoryReads reads = DirectoryReads.of(scan.files.get().stream());
    reads.withFiles().removeIf(place -> !replaced.places.holds(place));
    boolean isExact = scope.cover(reads, replaced);
    if (reads.places().isEmpty()) {
      return reads;
    }
    for (FileStatus file : scan.skippedFiles(scope.filter)) {
      if (!keepsNewFiles && reads.covers(Place.around(file))) {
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
        if (!keepsNewFiles && !reads.filesIn(place).containsKey(name)
            && !scope.wouldRead(file, replaced)) {
          reads.add(place, file);
        }
      });
    }
    return reads;
  }

  /** Takes into account what Spark's listing cannot tell. Most scans need no new listing. */
  private void correct(ExecutedScan scan, DirectoryReads reads, OwnWrites own) throws IOException {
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
      own.addTo(reads, present);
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
      ExecutedScan scan, DirectoryReads reads, DirectoryReads present, OwnWrites own) {
    for (Place place : reads.withFiles()) {
      Map<String, FileStatus> now = present.filesIn(place);
      if (now.keySet().containsAll(reads.filesIn(place).keySet())) {
        continue;
      }
      mayHaveOnlyCopy |= scan.isCached;
      boolean isOnlyCopy = scan.isCached && now.values().stream().noneMatch(own::hasOverwritten)
          && Collections.disjoint(now.keySet(), reads.filesIn(place).keySet());
      if (!keepsNewFiles
          && (isOnlyCopy || now.values().stream().allMatch(file -> own.writerOf(file) != null))) {
        onlyCopy = isOnlyCopy ? OnlyCopy.YES : onlyCopy;
        if (!hasWarned && !own.mayHaveReplaced(place)) {
          hasWarned = true;
          LOG.warn("The overwrite of {} has read files in {} that are gone, and may restore their"
              + " rows", destination, place);
        }
        reads.filesIn(place).keySet().retainAll(now.keySet());
      }
    }
  }

  boolean hasRddOfFiles() {
    return inputs.hasRddOfFiles(conf);
  }

  /** On other stores, the connector and the daemon may take a file's date from different fields. */
  static boolean hasComparableDates(Place place) {
    return place.hasScheme("s3") || place.hasScheme("file");
  }

  private boolean needsDates(DirectoryReads reads) {
    return hasComparableDates(destination) && reads.files().count() <= MAX_DATED_FILES
        && reads.files().anyMatch(QueryReads::mayBeRewrittenUnnoticed);
  }

  private static boolean mayBeRewrittenUnnoticed(FileStatus file) {
    return DirectoryReads.etagOf(file).isEmpty() && FinishedJob.idIn(file).isEmpty();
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
    ScanSource.among(Plans.nodes(query.analyzed()))
        .filter(it -> new Places(it.roots).overlaps(whole)).forEach(it -> refresh(it, false));
    named.forEach(scan -> refresh(scan.source, scan.isCached));
  }

  private void refresh(ScanSource source, boolean isCached) {
    if (source.index.isPresent()) {
      source.index.get().refresh();
      source.roots.stream().limit(1).forEach(it -> session.catalog().refreshByPath(it.toString()));
    } else if (isCached) {
      session.catalog().refreshTable(source.table.get().identifier().quotedString());
    }
  }
}

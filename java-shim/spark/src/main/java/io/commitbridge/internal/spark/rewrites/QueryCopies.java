package io.commitbridge.internal.spark.rewrites;

import com.google.common.base.Suppliers;
import io.commitbridge.internal.daemon.OnlyCopy;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.sql.SparkSession;

/** Names the files that the query of an overwrite has read through the copies of its session. */
final class QueryCopies {
  /** What each input has read, for those that may have rows of the replaced directories. */
  final List<DirectoryReads> all = new ArrayList<>();
  final List<ScanScope> scopes = new ArrayList<>();
  /** The copies that have missed a file. */
  final Set<Copy> stale = new HashSet<>();
  OnlyCopy onlyCopy = OnlyCopy.NO;
  private final Copies copies;
  private final Replaced replaced;
  /** The copies behind each input, from the latest to the oldest, with that input's files. */
  private final Map<List<Copy>, List<FileStatus>> chains = new HashMap<>();
  private final Supplier<Set<Integer>> sources;

  QueryCopies(SparkSession session, QueryInputs inputs, List<ExecutedScan> scans,
      Replaced replaced, Configuration conf) {
    this.replaced = replaced;
    copies = Copies.of(session);
    inputs.copies(session, scans, conf).forEach(
        (input, files) -> chains.put(copies.chainOf(input, replaced.destination), files));
    sources = Suppliers.memoize(() -> {
      Set<Integer> found = inputs.sources();
      chains.keySet().forEach(chain -> chain.forEach(copy -> found.addAll(copy.sources)));
      return found;
    })::get;
  }

  /** Whether the query has all inputs of an earlier write, and so probably has its rows again. */
  boolean repeats(FinishedJob write) {
    return copies.isMadeFrom(write, sources.get());
  }

  /** Takes what the query's own scans have read. */
  void find(OwnWrites own, List<DirectoryReads> scanned) throws IOException {
    for (Map.Entry<List<Copy>, List<FileStatus>> input : chains.entrySet()) {
      CopiedReads copied = new CopiedReads(replaced);
      Predicate<EarlierScan> hasSetAside = hasSetAside(input.getValue());
      for (Copy copy : input.getKey()) {
        copies.scansOf(copy, replaced.destination).stream()
            .filter(scan -> !copy.isPartOf(replaced.destination) || hasSetAside.test(scan))
            .forEach(scan -> copied.add(copy, scan));
      }
      if (!copied.isNear()) {
        continue;
      }
      all.add(copied.find(own, file -> scanned.stream().anyMatch(
          scan -> scan.filesIn(Place.around(file)).containsKey(file.getPath().getName()))));
      scopes.addAll(copied.scopes());
      stale.addAll(copied.stale);
      // An input that starts with a forgotten copy may have no rows of the lost directory at all.
      Copy latest = input.getKey().get(0);
      if (copied.isOnlyCopy && onlyCopy != OnlyCopy.YES && !copies.standsForForgotten(latest)) {
        onlyCopy = latest.place != null || copied.isPresumed() ? OnlyCopy.PERHAPS : OnlyCopy.YES;
      }
    }
  }

  /** Returns the collected rows that have missed a file. */
  List<Copy> staleRows() {
    return stale.stream().filter(copy -> copy.columns != null).collect(Collectors.toList());
  }

  /** Call this after a refusal. */
  void refused() {
    copies.awaitRead(staleRows());
  }

  /**
   * A write to the destination is no copy of the table, unless it has set rows aside in another
   * partition. This tests that files are outside both the replaced directories and such a scan.
   */
  private Predicate<EarlierScan> hasSetAside(List<FileStatus> files) {
    Replaced aside = replaced.with(
        files.stream().map(it -> it.getPath().getParent()).collect(Collectors.toSet()));
    boolean isOutside = !files.isEmpty() && !aside.places.overlaps(replaced.places);
    return scan -> isOutside && scan.scope.extentsIn(aside).places().isEmpty();
  }
}

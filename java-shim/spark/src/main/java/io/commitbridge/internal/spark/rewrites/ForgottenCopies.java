package io.commitbridge.internal.spark.rewrites;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import io.commitbridge.internal.engine.Place;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.FileStatus;

/**
 * What is left of the copies that a session had to forget: which tables they came from, and
 * when. It errs towards a check, so that forgetting never turns one off.
 */
final class ForgottenCopies {
  private static final int MAX_TABLES = 10_000;

  /** Stands for each forgotten copy. It is older than all others. */
  final Copy copy = new Copy(null, Collections.emptyList(), Collections.emptyList());
  /** The time of the earliest forgotten scan of each directory. */
  private final Map<Place, Long> earliestMs = new HashMap<>();
  /** The IDs, places and columns by which a query could find those copies. */
  private BloomFilter<CharSequence> names;
  private boolean hasRdd;

  void add(Copy old) {
    Set<Copy> chain = Copy.behind(Collections.singleton(old), any -> true);
    if (!chain.contains(copy) && chain.stream().allMatch(it -> it.scans.isEmpty())) {
      old.inputs = Collections.emptyList();
      return;
    }
    chain.forEach(each -> each.scans.forEach(this::add));
    if (names == null) {
      names = BloomFilter.create(Funnels.unencodedCharsFunnel(), 200_000, 0.000_1);
    }
    Stream.of(old.id, old.place, old.columns).filter(Objects::nonNull)
        .forEach(name -> names.put(name.toString()));
    hasRdd |= old.isReturned() && old.columns == null;
    // Later copies and checkpoints may still refer to it.
    old.scans = Collections.emptyList();
    old.inputs = Collections.singleton(copy);
  }

  private void add(EarlierScan scan) {
    scan.scope.roots().forEach(root -> earliestMs.merge(
        earliestMs.size() < MAX_TABLES ? root : Place.ANYWHERE, scan.recordedMs, Math::min));
  }

  /** Whether a forgotten copy may have this ID, this place or these columns. */
  boolean mayHave(Object name) {
    return names != null && names.mightContain(name.toString());
  }

  boolean mayHaveRddOf(FileStatus file) {
    return hasRdd && (earliestMs.containsKey(Place.ANYWHERE)
        || Place.around(file).nearestIn(earliestMs.keySet()) != null);
  }

  List<EarlierScan> scansOf(Place destination) {
    return earliestMs.keySet().stream().filter(destination::overlaps)
        .map(root -> new EarlierScan(new ScanScope(root), earliestMs.get(root)))
        .collect(Collectors.toList());
  }
}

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

/**
 * What is left of the copies that a session had to forget: which tables they came from, and how
 * old each table's files were. It errs towards a check, so that forgetting never turns one off.
 */
final class ForgottenCopies {
  private static final int MAX_TABLES = 10_000;

  /** Stands for each forgotten copy. It is older than all others. */
  final Copy copy = new Copy(null, Collections.emptyList(), Collections.emptyList());
  /** The date of the newest file that all forgotten scans of a directory can have seen. */
  private final Map<Place, Long> newestMs = new HashMap<>();
  /** The IDs, places and columns by which a query could find those copies. */
  private BloomFilter<CharSequence> names;
  private boolean hasRdd;

  void add(Copy old) {
    Set<Copy> chain = Copy.behind(Collections.singleton(old), any -> true);
    if (!chain.contains(copy) && chain.stream().allMatch(it -> it.scans.isEmpty())) {
      old.inputs = Collections.emptyList();
      return;
    }
    chain.forEach(each -> each.scans.forEach(scan -> scan.scope.roots().forEach(root -> newestMs
        .merge(newestMs.size() < MAX_TABLES ? root : Place.ANYWHERE, scan.newestMs, Math::min))));
    if (names == null) {
      names = BloomFilter.create(Funnels.unencodedCharsFunnel(), 200_000, 0.000_1);
    }
    Stream.of(old.id, old.place, old.columns).filter(Objects::nonNull)
        .forEach(name -> names.put(name.toString()));
    hasRdd |= old.isReturned();
    // Later copies and checkpoints may still refer to it.
    old.scans = Collections.emptyList();
    old.inputs = Collections.singleton(copy);
  }

  /** Whether a forgotten copy may have this ID, this place or these columns. */
  boolean mayHave(Object name) {
    return names != null && names.mightContain(name.toString());
  }

  boolean mayHaveRdd() {
    return hasRdd;
  }

  List<EarlierScan> scansOf(Place destination) {
    return newestMs.keySet().stream().filter(destination::overlaps)
        .map(root -> new EarlierScan(new ScanScope(root), newestMs.get(root)))
        .collect(Collectors.toList());
  }
}

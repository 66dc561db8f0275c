package io.commitbridge.internal.spark.consistent;

import com.google.common.collect.MapMaker;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/**
 * The committed files of one read by path, or of one lookup of a table's name. A directory's files
 * are kept for as long as Spark keeps its own listing of it.
 */
final class KeptListings {
  /** If more calls have confirmed a directory, a forgotten one only costs another listing. */
  private static final int MAX_CALLS = 8;

  /** The key is the object that holds Spark's listing, which every kind of refresh replaces. */
  private final Map<Object, Map<Path, Directory>> directories = new MapMaker().weakKeys().makeMap();
  private final long createdNanos = System.nanoTime();
  private final Set<KeptListings> ofSameTable;

  private static final class Directory {
    /** Null if the daemon does not serve the directory. */
    private List<FileStatus> files;
    /** The latest calls that returned these files. */
    private final Deque<Long> calls = new ArrayDeque<>(1);
  }

  KeptListings() {
    this(Collections.emptySet());
  }

  private KeptListings(Set<KeptListings> ofSameTable) {
    this.ofSameTable = ofSameTable;
  }

  static KeptListings addTo(Set<KeptListings> ofSameTable) {
    KeptListings added = new KeptListings(ofSameTable);
    ofSameTable.add(added);
    return added;
  }

  /**
   * Returns the kept files, or null unless one call has returned all of them. Partitions from
   * different calls could hold part of a job.
   *
   * @param sparkListings Spark's listing of each directory. There must be at least one.
   */
  synchronized Listing find(Map<Path, Object> sparkListings) {
    Map<Path, List<FileStatus>> files = new HashMap<>();
    Set<Long> calls = null;
    for (Map.Entry<Path, Object> entry : sparkListings.entrySet()) {
      Directory kept = directory(entry);
      if (kept == null) {
        return null;
      }
      calls = calls == null ? new HashSet<>(kept.calls) : calls;
      calls.retainAll(kept.calls);
      if (kept.files != null) {
        files.put(entry.getKey(), kept.files);
      }
    }
    return calls.isEmpty() ? null
        : new Listing(files, Collections.emptySet(), Collections.max(calls));
  }

  synchronized void keep(Map<Path, Object> sparkListings, Listing listing) {
    sparkListings.forEach((path, key) -> {
      if (listing.failed.contains(path)) {
        return;
      }
      Directory kept = directories.computeIfAbsent(key, any -> new HashMap<>())
          .computeIfAbsent(path, any -> new Directory());
      List<FileStatus> files = listing.files.get(path);
      if (!sizes(files).equals(sizes(kept.files))) {
        kept.calls.clear();
      }
      kept.files = files;
      if (!kept.calls.contains(listing.startNanos)) {
        kept.calls.add(listing.startNanos);
      }
      if (kept.calls.size() > MAX_CALLS) {
        kept.calls.remove();
      }
    });
  }

  /** As in Spark, any query of a table fixes the files of its DataFrames that have none yet. */
  void share(Map<Path, Object> sparkListings, Listing listing) {
    ofSameTable.forEach(other -> other.keepIfAbsent(sparkListings, listing));
  }

  private synchronized void keepIfAbsent(Map<Path, Object> sparkListings, Listing listing) {
    // Another thread's listing that began before this lookup may lack a commit that it must see.
    if (listing.startNanos - createdNanos <= 0
        || sparkListings.entrySet().stream().allMatch(entry -> directory(entry) != null)) {
      return;
    }
    Map<Path, Object> absentOrEqual = new HashMap<>(sparkListings);
    absentOrEqual.entrySet().removeIf(entry -> directory(entry) != null
        && !sizes(directory(entry).files).equals(sizes(listing.files.get(entry.getKey()))));
    keep(absentOrEqual, listing);
  }

  private Directory directory(Map.Entry<Path, Object> sparkListing) {
    return directories.getOrDefault(sparkListing.getValue(), Collections.emptyMap())
        .get(sparkListing.getKey());
  }

  /** Returns the kept files that have been deleted since, or replaced with another size. */
  static Set<Path> gone(Listing kept, Listing current) {
    Set<Path> gone = new HashSet<>();
    kept.files.forEach((directory, files) -> {
      Map<Path, Long> sizes = sizes(current.files.get(directory));
      files.stream().filter(file -> sizes.getOrDefault(file.getPath(), -1L) != file.getLen())
          .forEach(file -> gone.add(file.getPath()));
    });
    return gone;
  }

  private static Map<Path, Long> sizes(List<FileStatus> files) {
    Map<Path, Long> sizes = new HashMap<>();
    if (files != null) {
      files.forEach(file -> sizes.put(file.getPath(), file.getLen()));
    }
    return sizes;
  }
}

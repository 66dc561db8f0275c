package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.scans.Glob;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/**
 * Turns the listings of directories into the files of a glob. The daemon lists only the
 * directories of Spark's matches, which may be a small part of a table.
 */
final class GlobListing {
  final Glob glob;
  private final ScanSource source;
  final Set<Path> directories = new LinkedHashSet<>();
  /** The others are parents of files, and may have large subdirectories that do not match. */
  final Set<Path> trees = new HashSet<>();
  /** When the glob was expanded, if the scan must keep those matches. */
  final OptionalLong fixedNanos;

  /** Spark's first listing of a glob. A refresh of the index replaces that listing. */
  static final class First {
    private final long nanos = System.nanoTime();
    private final WeakReference<Object> files;

    private First(Object files) {
      this.files = new WeakReference<>(files);
    }
  }

  GlobListing(Glob glob, ScanSource source, SparkListing listed, SessionReads session) {
    this.glob = glob;
    this.source = source;
    First first =
        session.firstListings.computeIfAbsent(source.index.get(), any -> new First(listed.files));
    // Spark's refresh does not expand a glob again, but the retry after a STALE_READ needs that.
    boolean isFixed = first.files.get() != listed.files
        && !History.OF_DRIVER.reads.isOutdated(Place.of(glob.base()), first.nanos);
    fixedNanos = isFixed ? OptionalLong.of(first.nanos) : OptionalLong.empty();
    for (Path root : source.roots) {
      if (source.isFile(root)) {
        directories.add(root.getParent());
      } else if (listed.reads(root)) {
        directories.add(root);
        trees.add(root);
      }
    }
  }

  /**
   * Call this after a listing. The directories of the jobs in it exist by now, so a job is
   * complete unless the glob has a new match. If so, this asks for the glob's whole base.
   */
  boolean widen(Configuration conf) throws IOException {
    if (fixedNanos.isPresent() || trees.contains(glob.base())) {
      return false;
    }
    FileStatus[] matches = glob.pattern.getFileSystem(conf).globStatus(glob.pattern);
    if (matches == null || Arrays.stream(matches).allMatch(match ->
        !DataFiles.isData(match.getPath().getName()) || trees.contains(match.getPath())
            || match.isFile() && directories.contains(match.getPath().getParent()))) {
      return false;
    }
    directories.add(glob.base());
    return trees.add(glob.base());
  }

  /** Returns nothing unless the daemon has listed all directories. */
  Optional<List<FileStatus>> select(Map<Path, List<FileStatus>> listing) {
    if (!listing.keySet().containsAll(directories)) {
      return Optional.empty();
    }
    Predicate<Path> counts =
        fixedNanos.isPresent() ? new HashSet<>(source.roots)::contains : any -> true;
    return Optional.of(directories.stream().flatMap(it -> listing.get(it).stream()).distinct()
        .filter(file -> glob.matchOf(file.getPath()).filter(counts).isPresent()).sorted()
        .collect(Collectors.toList()));
  }

  /** Groups the files by the roots that Spark would have for them. */
  Map<Path, List<FileStatus>> byRoot(List<FileStatus> files) {
    Map<Path, List<FileStatus>> roots = new TreeMap<>();
    source.roots.stream().filter(directories::contains)
        .forEach(root -> roots.put(root, new ArrayList<>()));
    files.forEach(file -> roots
        .computeIfAbsent(glob.matchOf(file.getPath()).get(), any -> new ArrayList<>()).add(file));
    return roots;
  }
}

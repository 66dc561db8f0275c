package io.commitbridge.internal.spark.rewrites;

import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_TREE;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.scans.Glob;
import io.commitbridge.internal.spark.scans.PartitionFilter;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.spark.scans.Spellings;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;

/**
 * Where a scan has looked for files. It tells a file that the scan has missed from one that it
 * leaves out on purpose. It holds no plan and no index, because it may live as long as its session.
 */
final class ScanScope {
  final PartitionFilter filter;
  /** The partitions in which a scan of the catalog has found files, or else its directories. */
  final Set<Place> directories;
  /** Maps each directory with files that Spark would spell differently to that spelling. */
  final Map<Place, Place> spellings;
  private final Optional<CatalogTable> table;
  private final List<Glob> globs;
  private final Optional<Predicate<Path>> pathFilter;
  /** Whether the scan ignores subdirectories. Other engines may read them, so it misses rows. */
  private final boolean isFlat;
  /** For a read of several paths: when it was listed, and the directories around its matches. */
  private final Optional<Long> listedMs;
  private final Set<Place> aroundMatches;

  ScanScope(ScanSource source, List<FileStatus> files, Optional<Long> listedMs) {
    filter = new PartitionFilter(source);
    table = source.partitionedTable();
    globs = source.glob().map(Collections::singletonList).orElse(Collections.emptyList());
    pathFilter = source.pathFilter();
    Stream<Place> roots = !globs.isEmpty() ? Stream.empty()
        : source.roots.stream().filter(root -> !source.isFile(root)).map(Place::of);
    Set<Place> withFiles = files.stream().map(Place::around).collect(Collectors.toSet());
    directories = table.isPresent() ? withFiles : roots.collect(Collectors.toSet());
    spellings = Spellings.of(source, withFiles);
    isFlat = source.isFlat();
    this.listedMs = listedMs;
    aroundMatches = !listedMs.isPresent() ? Collections.emptySet()
        : source.directories().stream().map(Place::of).collect(Collectors.toSet());
  }

  /** Describes a scan of everything in a directory. */
  ScanScope(Place directory) {
    this(Collections.singleton(directory), Collections.emptyList());
  }

  /** Describes a scan of Hadoop's input paths, each of which is a pattern. */
  ScanScope(List<Path> patterns) {
    this(Collections.emptySet(), patterns.stream().map(Glob::new).collect(Collectors.toList()));
  }

  private ScanScope(Set<Place> directories, List<Glob> globs) {
    this.directories = directories;
    this.globs = globs;
    filter = new PartitionFilter();
    spellings = Collections.emptyMap();
    table = Optional.empty();
    pathFilter = Optional.empty();
    isFlat = false;
    listedMs = Optional.empty();
    aroundMatches = Collections.emptySet();
  }

  /** Returns the directories below which the scan has looked. */
  Stream<Place> roots() {
    return table.isPresent() ? Stream.of(Place.of(new Path(table.get().location())))
        : Stream.concat(globs.stream().map(glob -> Place.of(glob.base())),
            (listedMs.isPresent() ? aroundMatches : directories).stream());
  }

  /**
   * Sets the extents in which the scan may have looked, within the replaced directories.
   *
   * @param reads has the files of the scan, if they are still known
   * @return true if the scan would read each data file there. Otherwise ask {@link #wouldRead}.
   */
  boolean cover(DirectoryReads reads, Replaced replaced) {
    if (table.isPresent()) {
      return coverPartitions(reads, replaced) && !pathFilter.isPresent();
    }
    directories.stream().filter(replaced.places::holds).filter(filter::accepts)
        .forEach(it -> reads.setExtent(it, READ_EXTENT_TREE));
    replaced.places.all().stream().filter(this::reaches).filter(filter::accepts)
        .forEach(it -> reads.setExtent(it, READ_EXTENT_TREE));
    aroundMatches.stream().map(replaced.places::holderOf).filter(Objects::nonNull)
        .filter(filter::accepts).forEach(it -> reads.setExtent(it, READ_EXTENT_TREE));
    return globs.isEmpty() && !pathFilter.isPresent() && !listedMs.isPresent()
        && reads.places().stream().allMatch(filter::decides);
  }

  /** Returns only the extents. They are empty if the scan has not looked there. */
  DirectoryReads extentsIn(Replaced replaced) {
    DirectoryReads reads = new DirectoryReads();
    cover(reads, replaced);
    return reads;
  }

  private boolean reaches(Place directory) {
    Place root = directory.nearestIn(directories);
    return globs.stream().anyMatch(it -> it.reaches(directory, false))
        || !isFlat && root != null && !directory.isHiddenIn(root);
  }

  private boolean coverPartitions(DirectoryReads reads, Replaced replaced) {
    Place root = Place.of(new Path(table.get().location()));
    directories.stream().filter(replaced.places::holds)
        .forEach(place -> reads.setExtent(place, READ_EXTENT_TREE));
    boolean isExact = true;
    for (Place place : replaced.places.all()) {
      if (directories.contains(place)) {
        continue;
      }
      if (root.isWithin(place)
          || place.isWithin(root) && !place.isHiddenIn(root) && filter.accepts(place)) {
        reads.setExtent(place.isWithin(root) ? place : root, READ_EXTENT_TREE);
        isExact = false;
      } else if (!place.isWithin(root) && root.overlaps(replaced.destination)
          && replaced.partitionsOf(table.get()).selects(place, filter)) {
        reads.setExtent(place, READ_EXTENT_TREE);
      }
    }
    return isExact;
  }

  /** Whether the scan should have read a file that is within its extents. */
  boolean wouldRead(FileStatus file, Replaced replaced) {
    if (pathFilter.isPresent() && !pathFilter.get().test(file.getPath())) {
      return false;
    }
    if (listedMs.isPresent()) {
      return Place.around(file).nearestIn(directories) != null
          || SeveralPaths.isAfter(file, listedMs.get());
    }
    if (!table.isPresent()) {
      return globs.isEmpty()
          || globs.stream().anyMatch(it -> it.reaches(Place.of(file.getPath()), true));
    }
    for (Place it = Place.around(file); replaced.places.holds(it); it = it.parent()) {
      if (isOwn(it, replaced)) {
        return true;
      }
    }
    return isUnlisted(file, replaced);
  }

  private boolean isOwn(Place directory, Replaced replaced) {
    return directories.contains(directory)
        || table.isPresent() && replaced.partitionsOf(table.get()).selects(directory, filter);
  }

  /** Whether the scan has missed the file because the catalog lacks its partition. */
  boolean isUnlisted(FileStatus file, Replaced replaced) {
    return table.isPresent() && replaced.partitionsOf(table.get()).lacksPartitionOf(file);
  }

  /** Whether the scan has missed the file because it is in a subdirectory. */
  boolean isNested(FileStatus file, Replaced replaced) {
    Place place = Place.around(file);
    return globs.isEmpty() && !isOwn(place, replaced) && (table.isPresent()
        ? wouldRead(file, replaced) : isFlat && place.nearestIn(directories) != null);
  }
}

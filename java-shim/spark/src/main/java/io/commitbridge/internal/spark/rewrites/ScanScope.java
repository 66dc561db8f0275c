package io.commitbridge.internal.spark.rewrites;

import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_DIRECTORY;
import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_TREE;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.scans.Glob;
import java.util.Collection;
import java.util.function.Predicate;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;

/**
 * Where a scan has looked for files. It tells a file that the scan has missed from one that it
 * leaves out on purpose. It holds no plan, because it may live as long as the driver.
 */
abstract class ScanScope {
  final PartitionFilter filter;
  /** Null unless the scan has a filter that keeps files out of Spark's listing. */
  Predicate<Path> pathFilter;

  private ScanScope(PartitionFilter filter) {
    this.filter = filter;
  }

  /**
   * Sets the extents in which the scan may have looked, within the replaced directories.
   *
   * @param reads has the files of the scan, if they are still known
   * @return true if the scan would read each data file there. Otherwise ask {@link #wouldRead}.
   */
  final boolean cover(DirectoryReads reads, Replaced replaced) {
    return setExtents(reads, replaced) && pathFilter == null;
  }

  /** Whether the scan should have read a file that is within its extents. */
  final boolean wouldRead(FileStatus file, Replaced replaced) {
    return (pathFilter == null || pathFilter.test(file.getPath())) && selects(file, replaced);
  }

  abstract boolean setExtents(DirectoryReads reads, Replaced replaced);

  abstract boolean selects(FileStatus file, Replaced replaced);

  /** Returns how many directories this object holds. */
  abstract int size();

  /** A scan of everything below some directories. A flat one ignores their subdirectories. */
  static ScanScope ofDirectories(Places roots, boolean isFlat, PartitionFilter filter) {
    return new ScanScope(filter) {
      @Override
      boolean setExtents(DirectoryReads reads, Replaced replaced) {
        roots.all().stream().filter(root -> replaced.places.holds(root) && filter.accepts(root))
            .forEach(it -> reads.setExtent(it, isFlat ? READ_EXTENT_DIRECTORY : READ_EXTENT_TREE));
        replaced.places.all().stream()
            .filter(it -> !isFlat && roots.holds(it) && !it.isHiddenIn(roots.holderOf(it)))
            .filter(filter::accepts).forEach(it -> reads.setExtent(it, READ_EXTENT_TREE));
        return reads.places().stream().allMatch(filter::decides);
      }

      @Override
      boolean selects(FileStatus file, Replaced replaced) {
        return true;
      }

      @Override
      int size() {
        return roots.all().size();
      }
    };
  }

  static ScanScope ofGlob(Glob glob, PartitionFilter filter) {
    return new ScanScope(filter) {
      @Override
      boolean setExtents(DirectoryReads reads, Replaced replaced) {
        replaced.places.all().stream().filter(it -> glob.reaches(it, false) && filter.accepts(it))
            .forEach(it -> reads.setExtent(it, READ_EXTENT_TREE));
        return false;
      }

      @Override
      boolean selects(FileStatus file, Replaced replaced) {
        return glob.reaches(Place.of(file.getPath()), true);
      }

      @Override
      int size() {
        return 1;
      }
    };
  }

  /**
   * A scan of the partitions in the catalog.
   *
   * @param withFiles the directories in which it has found files
   */
  static ScanScope ofCatalog(
      CatalogTable table, Collection<Place> withFiles, PartitionFilter filter) {
    Place root = Place.of(new Path(table.location()));
    return new ScanScope(filter) {
      @Override
      boolean setExtents(DirectoryReads reads, Replaced replaced) {
        withFiles.stream().filter(replaced.places::holds)
            .forEach(place -> reads.setExtent(place, READ_EXTENT_DIRECTORY));
        boolean isExact = true;
        for (Place place : replaced.places.all()) {
          if (withFiles.contains(place)) {
            continue;
          }
          if (root.isWithin(place)
              || place.isWithin(root) && !place.isHiddenIn(root) && filter.accepts(place)) {
            reads.setExtent(place.isWithin(root) ? place : root, READ_EXTENT_TREE);
            isExact = false;
          } else if (!place.isWithin(root) && root.overlaps(replaced.destination)
              && replaced.partitionsOf(table).selects(place, filter)) {
            reads.setExtent(place, READ_EXTENT_DIRECTORY);
          }
        }
        return isExact;
      }

      @Override
      boolean selects(FileStatus file, Replaced replaced) {
        Place place = Place.around(file);
        return withFiles.contains(place) || replaced.partitionsOf(table).selects(place, filter)
            || replaced.partitionsOf(table).lacksPartitionOf(file);
      }

      @Override
      int size() {
        return withFiles.size();
      }
    };
  }
}

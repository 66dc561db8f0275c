package io.commitbridge.internal.spark.rewrites;

import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.Expression;

/** A scan of files in a physical plan. */
abstract class Scan {
  final boolean isCached;

  Scan(boolean isCached) {
    this.isCached = isCached;
  }

  /** Returns the directories and files at which the scan's listing has started. */
  abstract List<Path> roots();

  /** Returns the files that the scan was given, or null if they are not known. */
  abstract List<FileStatus> files();

  /** Returns the files that the scan has listed in these partitions, but has left out. */
  abstract List<FileStatus> skippedFiles(PartitionFilter filter, DirectoryReads read);

  abstract List<Expression> partitionFilters();

  /** Returns the table if the scan takes its partitions from the catalog, and otherwise null. */
  abstract CatalogTable partitionedTable();

  /** Returns where the scan has looked, or null if that cannot be known. */
  abstract ScanScope scope(PartitionFilter filter);

  /** Returns why a new file would not show as one that this scan has missed, or null. */
  abstract String blindSpot();

  /** Returns why the scan's files are not exactly those of its directories, or null. */
  abstract String selection();

  /** Whether the scan gives its rows although its files have been deleted. */
  abstract boolean outlivesFiles(Configuration conf);

  /** Makes Spark list the scan's files again, also for its caches. */
  abstract void refresh(SparkSession session);

  /** Returns the roots, and the directory of the table that they were taken from. */
  public final Places places() {
    List<Path> paths = new ArrayList<>(roots());
    CatalogTable table = partitionedTable();
    if (table != null) {
      paths.add(new Path(table.location()));
    }
    return new Places(paths);
  }
}

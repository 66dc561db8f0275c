package io.commitbridge.internal.spark.consistent;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import scala.Option;
import scala.collection.Iterator;

/** The files that Spark has in an index, for comparison with the daemon's. */
final class SparkListing {
  /** Every refresh of the index replaces this object. */
  final scala.collection.mutable.LinkedHashMap<Path, FileStatus> files;
  /** The number of data files below each directory that has any file. */
  private final Map<Path, Integer> counts = new HashMap<>();

  SparkListing(InMemoryFileIndex index) {
    files = index.leafFiles();
    scala.collection.immutable.Map<Path, FileStatus[]> children = index.leafDirToChildrenFiles();
    // The partitions of a table have few parents, and Path.getParent is slow.
    Map<Path, Path> parents = new HashMap<>();
    for (Iterator<Path> it = children.keysIterator(); it.hasNext(); ) {
      Path directory = it.next();
      int count = 0;
      for (FileStatus file : children.apply(directory)) {
        count += isSummary(file.getPath().getName()) ? 0 : 1;
      }
      while (directory != null) {
        counts.merge(directory, count, Integer::sum);
        directory = parents.computeIfAbsent(directory, Path::getParent);
      }
    }
  }

  /** Spark lists Parquet's {@code _metadata} files, but reads no rows from them. */
  private static boolean isSummary(String name) {
    return name.startsWith("_") && !name.contains("=");
  }

  boolean hasFilesIn(Path directory) {
    return counts.containsKey(directory);
  }

  /** Whether Spark has exactly these data files below the directory. */
  boolean matches(Path directory, List<FileStatus> listed) {
    return counts.getOrDefault(directory, 0) == listed.size()
        && listed.stream().allMatch(file -> equalTo(file) != null);
  }

  /** Puts Spark's objects in the place of equal ones, so that the driver holds each file once. */
  void deduplicate(List<FileStatus> listed) {
    listed.replaceAll(file -> {
      FileStatus equal = equalTo(file);
      return equal == null ? file : equal;
    });
  }

  /** Compares whole seconds, because a connector may drop the fraction. */
  private FileStatus equalTo(FileStatus file) {
    Option<FileStatus> found = files.get(file.getPath());
    return found.isDefined() && found.get().getLen() == file.getLen()
        && found.get().getModificationTime() / 1000 == file.getModificationTime() / 1000
        ? found.get() : null;
  }
}

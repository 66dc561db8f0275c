package io.commitbridge.internal.spark.consistent;

import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import scala.Option;

/** Answers an index from the daemon's listing. Other roots are left to Spark and its cache. */
final class ListedFiles extends FileStatusCache {
  private final Map<Path, List<FileStatus>> listing;
  private final FileStatusCache others;
  private final PathFilter filter;

  /** The filter is the one that Spark applies to its own listing, or null. */
  ListedFiles(Map<Path, List<FileStatus>> listing, FileStatusCache others, PathFilter filter) {
    this.listing = listing;
    this.others = others;
    this.filter = filter;
  }

  @Override
  public Option<FileStatus[]> getLeafFiles(Path root) {
    List<FileStatus> files = listing.get(root);
    return files == null ? others.getLeafFiles(root) : Option.apply(files.stream()
        .filter(file -> filter == null || filter.accept(file.getPath()))
        .toArray(FileStatus[]::new));
  }

  @Override
  public void putLeafFiles(Path root, FileStatus[] files) {
    others.putLeafFiles(root, files);
  }

  @Override
  public void invalidateAll() {}
}

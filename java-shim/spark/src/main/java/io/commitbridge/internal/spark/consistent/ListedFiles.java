package io.commitbridge.internal.spark.consistent;

import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import scala.Option;

/** Answers an index from the daemon's listing. Other roots are left to Spark and its cache. */
final class ListedFiles extends FileStatusCache {
  private final Map<Path, List<FileStatus>> listing;
  private final FileStatusCache others;

  ListedFiles(Map<Path, List<FileStatus>> listing, FileStatusCache others) {
    this.listing = listing;
    this.others = others;
  }

  @Override
  public Option<FileStatus[]> getLeafFiles(Path root) {
    return listing.containsKey(root)
        ? Option.apply(listing.get(root).toArray(new FileStatus[0])) : others.getLeafFiles(root);
  }

  @Override
  public void putLeafFiles(Path root, FileStatus[] files) {
    others.putLeafFiles(root, files);
  }

  @Override
  public void invalidateAll() {}
}

package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import scala.Option;

/**
 * Keeps Spark from listing a table's partitions one by one while it selects them. Until it is
 * closed, it stands in for the table's cache, and reports each uncached partition as empty.
 */
final class UnlistedPartitions extends FileStatusCache {
  final FileStatusCache ofTable;
  /** The partitions whose files are missing from the indexes that were built meanwhile. */
  final Set<Path> paths = new HashSet<>();
  private final HadoopFsRelation table;
  private volatile boolean isClosed;

  UnlistedPartitions(HadoopFsRelation table) {
    this.table = table;
    ofTable = (FileStatusCache) SparkField.CATALOG_CACHE.read(table.location());
  }

  /** Returns a copy of the table that uses this cache. Other queries share the original. */
  HadoopFsRelation relation() {
    CatalogFileIndex old = (CatalogFileIndex) table.location();
    FileIndex index = (FileIndex) SparkMethod.NEW_CATALOG_INDEX.callStatic(
        table.sparkSession(), old.table(), old.sizeInBytes());
    SparkField.CATALOG_CACHE.write(index, this);
    return FileScan.copy(table, index,
        ByName.with(table.options(), Collections.singletonMap(FileScan.FILE_SET, "")));
  }

  void markUnserved() {
    SessionReads.of(table).unserved.add(table.location());
  }

  void close() {
    isClosed = true;
  }

  @Override
  public Option<FileStatus[]> getLeafFiles(Path partition) {
    Option<FileStatus[]> files = ofTable.getLeafFiles(partition);
    if (isClosed || files.isDefined()) {
      return files;
    }
    paths.add(partition);
    return Option.apply(new FileStatus[0]);
  }

  @Override
  public void putLeafFiles(Path partition, FileStatus[] files) {
    ofTable.putLeafFiles(partition, files);
  }

  @Override
  public void invalidateAll() {
    ofTable.invalidateAll();
  }
}

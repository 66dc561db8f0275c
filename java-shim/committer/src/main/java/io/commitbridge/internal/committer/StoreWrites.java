package io.commitbridge.internal.committer;

import io.commitbridge.internal.engine.Connectors;
import io.commitbridge.internal.upload.WorkPath;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/**
 * Determines, without a store request, whether this JVM may have written through the destination's
 * own FileSystem. Most tasks have not, and they may have no credentials or no route to the store.
 */
public final class StoreWrites {
  /** These connectors count their writes as write operations in Hadoop's statistics. */
  private static final List<String> COUNTING_CONNECTORS = Arrays.asList(
      "org.apache.hadoop.fs.s3a.S3AFileSystem",
      "org.apache.hadoop.fs.aliyun.oss.AliyunOSSFileSystem",
      "org.apache.hadoop.fs.azurebfs.AzureBlobFileSystem",
      "org.apache.hadoop.fs.azurebfs.SecureAzureBlobFileSystem",
      "com.google.cloud.hadoop.fs.gcs.GoogleHadoopFileSystem");
  private static final List<String> OTHER_SCHEMES = Arrays.asList("file", "hdfs", WorkPath.SCHEME);

  private StoreWrites() {}

  /**
   * Returns the number of write operations that this JVM has sent to object stores. All schemes of
   * stores are included, because Hadoop files a connector's statistics under the first scheme that
   * the connector was used for.
   */
  @SuppressWarnings("deprecation") // GlobalStorageStatistics holds only one connector per scheme.
  public static long count() {
    long count = 0;
    for (FileSystem.Statistics statistics : FileSystem.getAllStatistics()) {
      if (!OTHER_SCHEMES.contains(statistics.getScheme())) {
        count += statistics.getWriteOps();
      }
    }
    return count;
  }

  /**
   * Returns false only if this JVM has certainly not written to the destination.
   *
   * @param countBefore the value of {@link #count} at the start of the period in question
   */
  public static boolean arePossible(Path destination, Configuration conf, long countBefore) {
    String connector = Connectors.classOf(destination.toUri().getScheme(), conf);
    if (connector == null) {
      return false;
    }
    if (COUNTING_CONNECTORS.contains(connector) && count() == countBefore) {
      return false;
    }
    return conf.getClassByNameOrNull(connector) != null;
  }
}

package io.commitbridge.internal.engine;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes HCatalog's hidden staging directories, which are left to Hadoop's committer. HCatalog
 * renames everything out of them after the commit, so a Commitbridge job would protect nothing.
 * HCatalog also finds its dynamic partitions by listing them before the commit, when pending
 * uploads are still invisible.
 */
public final class HCatalogStaging {
  private static final Logger LOG = LoggerFactory.getLogger(HCatalogStaging.class);
  private static final String OUTPUT_INFO = "mapreduce.lib.hcatoutput.info";
  private static final AtomicReference<Path> LAST_WARNED = new AtomicReference<>();

  private HCatalogStaging() {}

  /** Returns whether the path is in a staging directory, and warns once for that directory. */
  public static boolean contains(Path path, Configuration conf) {
    if (conf.getRaw(OUTPUT_INFO) == null) {
      return false;
    }
    for (Path directory = path; directory != null; directory = directory.getParent()) {
      String name = directory.getName();
      if (name.startsWith("_SCRATCH") || name.startsWith("_DYN")) {
        if (!directory.equals(LAST_WARNED.getAndSet(directory))) {
          LOG.warn("This write uses Hadoop's FileOutputCommitter instead of Commitbridge, because"
              + " HCatalog itself renames the files from {} into the table.", directory);
        }
        return true;
      }
    }
    return false;
  }
}

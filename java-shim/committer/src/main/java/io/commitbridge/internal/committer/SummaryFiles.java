package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Interrupts;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Set;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.parquet.hadoop.ParquetOutputCommitter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parquet's summary files ({@code _metadata}, {@code _common_metadata}), an index of all that is at the
 * destination. They can only be made of published files, so a driver may die before they are there.
 * Readers do without them, but believe one that names too few files: so the old ones go before the
 * publication, by the driver's FileSystem, and no death leaves any that are wrong.
 */
final class SummaryFiles {
  private static final String LEVEL = "parquet.summary.metadata.level";
  private static final String OLD_FLAG = "parquet.enable.summary-metadata";
  private static final String[] NAMES = {"_metadata", "_common_metadata"};
  /** Other jobs may publish to the same directory, each of them once while this one reads. */
  private static final int TRIES = 5;
  private static final Logger LOG = LoggerFactory.getLogger(SummaryFiles.class);

  private SummaryFiles() {}

  /**
   * Before the publication: removes those that it makes wrong, where the job asks for such files.
   *
   * @return whether there were any
   */
  static boolean remove(Path destination, Configuration conf) throws InterruptedIOException {
    if (areAskedFor(conf)) {
      try {
        return delete(destination, conf);
      } catch (InterruptedIOException e) {
        throw e;
      } catch (IOException | RuntimeException e) {
        LOG.warn("Could not delete Parquet's old summary files, which may be outdated after this"
            + " commit: {}/_metadata error={}",
            destination, e.toString());
      }
    }
    return false;
  }

  /** After the publication: writes them where the job asks for them. The job has succeeded whatever happens. */
  static void write(Path destination, Configuration conf) {
    if (areAskedFor(conf)) {
      try {
        Interrupts.putOff(() -> writeAll(destination, conf));
      } catch (IOException | RuntimeException e) {
        LOG.warn("Parquet's summary files could not be written: destination={} error={}",
            destination, e.toString());
      }
    }
  }

  private static void writeAll(Path destination, Configuration conf) throws IOException {
    Set<String> read = files(destination, conf);
    for (int tries = 0; tries < TRIES; tries++) {
      ParquetOutputCommitter.writeMetaDataFile(conf, destination);
      Set<String> there = files(destination, conf);
      if (there.equals(read)) {
        return;
      }
      read = there;
    }
    delete(destination, conf);
    LOG.warn("Parquet's summary files were not written, because other jobs keep publishing files"
        + " to {}", destination);
  }

  private static boolean delete(Path destination, Configuration conf) throws IOException {
    FileSystem fileSystem = destination.getFileSystem(conf);
    boolean existed = false;
    for (String name : NAMES) {
      existed |= fileSystem.delete(new Path(destination, name), false);
    }
    return existed;
  }

  private static Set<String> files(Path destination, Configuration conf) throws IOException {
    Set<String> found = new TreeSet<>();
    RemoteIterator<LocatedFileStatus> files =
        destination.getFileSystem(conf).listFiles(destination, true);
    while (files.hasNext()) {
      LocatedFileStatus file = files.next();
      // As Parquet: names that begin so are none of the table's.
      if (!file.getPath().getName().matches("[_.].*")) {
        found.add(file.getPath() + " " + file.getModificationTime() + " " + file.getLen());
      }
    }
    return found;
  }

  /** As Parquet understands its keys. Without either it writes them; Spark then says NONE. */
  static boolean areAskedFor(Configuration conf) {
    String level = conf.getTrimmed(LEVEL, conf.getBoolean(OLD_FLAG, true) ? "ALL" : "NONE");
    return !level.equalsIgnoreCase("NONE") && writesParquet(conf);
  }

  /** By names, since most jobs have no class of Parquet's. */
  private static boolean writesParquet(Configuration conf) {
    Class<?> format =
        conf.getClassByNameOrNull(conf.getTrimmed("mapreduce.job.outputformat.class", ""));
    while (format != null
        && !format.getName().equals("org.apache.parquet.hadoop.ParquetOutputFormat")) {
      format = format.getSuperclass();
    }
    return format != null;
  }
}

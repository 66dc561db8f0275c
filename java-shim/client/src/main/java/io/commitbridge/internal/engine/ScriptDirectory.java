package io.commitbridge.internal.engine;

import java.io.IOException;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the output directory of a Hadoop Streaming job. A script's {@code hadoop fs} sees only
 * the store, and cannot put several files into a missing directory. Other jobs get no directory,
 * because Hadoop would reject their retry after a kill.
 */
public final class ScriptDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(ScriptDirectory.class);

  private final Path directory;
  private boolean isCreated;

  public ScriptDirectory(Path directory) {
    this.directory = directory;
  }

  public static boolean isStreaming(Configuration conf) {
    return Stream.of("map", "combine", "reduce")
        .anyMatch(phase -> conf.getRaw("stream." + phase + ".streamprocessor") != null);
  }

  public void setupJob(Configuration conf) throws IOException {
    isCreated = isStreaming(conf) && directory.getFileSystem(conf).mkdirs(directory);
  }

  /** Removes the directory if it is still empty, so that the job's retry needs no cleanup. */
  public void abortJob(Configuration conf) {
    try {
      if (isCreated) {
        FileSystem store = directory.getFileSystem(conf);
        if (store.listStatus(directory).length == 0) {
          store.delete(directory, false);
        }
      }
    } catch (IOException e) {
      LOG.warn("Could not remove the empty directory {}. Delete it before the job runs again: {}",
          directory, e.toString());
    }
  }
}

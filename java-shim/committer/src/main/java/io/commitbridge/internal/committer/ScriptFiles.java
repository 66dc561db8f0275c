package io.commitbridge.internal.committer;

import io.commitbridge.internal.engine.ScriptDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;

/**
 * The side files of a Hadoop Streaming script. A work path is valid only in the task's JVM, so the
 * script gets a local directory instead, and the task commits the files in that directory. Neither
 * of them needs credentials for the store.
 */
final class ScriptFiles {
  /** Entries of the form NAME=VALUE, separated by spaces. They override the job's properties. */
  private static final String ENVIRONMENT = "stream.addenvironment";

  /** Null unless a Streaming task is running. */
  private File directory;

  void setupTask(Configuration conf) throws IOException {
    if (directory != null || !ScriptDirectory.isStreaming(conf)) {
      return;
    }
    directory = Files.createTempDirectory("commitbridge-script-").toFile();
    String uri = "file://" + directory.getAbsolutePath();
    // Streaming would cut the value at the space. A script that uses the work path gets an error.
    if (!uri.contains(" ")) {
      String given = conf.getRaw(ENVIRONMENT);
      conf.set(ENVIRONMENT, "mapreduce_task_output_dir=" + uri
          + " mapred_work_output_dir=" + uri
          + (given == null || given.isEmpty() ? "" : " " + given));
    }
  }

  void moveInto(Path workPath, TaskAttemptContext context) throws IOException {
    if (directory != null) {
      // LocalFileSystem hides the checksum files that "hadoop fs" writes.
      FileSystem local = FileSystem.getLocal(context.getConfiguration());
      new TreeCopy(local, workPath, context).copy(local.listStatus(new Path(directory.toURI())));
      delete();
    }
  }

  void delete() {
    if (directory != null) {
      FileUtil.fullyDelete(directory);
      directory = null;
    }
  }
}

package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.internal.committer.HadoopWorkPaths;
import io.commitbridge.internal.committer.StoreWrites;
import io.commitbridge.internal.committer.StrayCommitterFactory;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.spark.sql.SparkSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * The files that a task of Spark's commit protocol writes to Hadoop's work path, although the
 * protocol gave it another path. Spark's own protocol publishes them. See
 * docs/design/hadoop.md#two-work-paths.
 */
final class StrayFiles {
  private static final String CUSTOM_FORMAT = "commitbridge.internal.custom-format";
  private static final Logger LOG = LoggerFactory.getLogger(StrayFiles.class);

  private final long writesBeforeTask = StoreWrites.count();
  private final long pathsBeforeTask = StrayCommitterFactory.pathsGiven();
  private final List<Path> expected = new ArrayList<>();
  private boolean lacksFile;

  /** Tells the tasks whether their format is one of Spark's own, which write no stray files. */
  static void setupJob(Configuration conf) {
    try {
      Option<SparkSession> session = SparkSession.getActiveSession();
      if (session.isDefined() && new RunningStatement(session.get()).hasCustomFormat()) {
        conf.setBoolean(CUSTOM_FORMAT, true);
      }
    } catch (LinkageError e) {
      LOG.debug("The write's format is unknown without Spark SQL: {}", e.toString());
    }
  }

  /** Removes the empty directories that tasks leave on a disk. */
  static void endJob(Configuration conf) {
    if (conf.getBoolean(CUSTOM_FORMAT, false)) {
      Path output = Destination.qualify(new Path(conf.get(FileOutputFormat.OUTDIR)), conf);
      if ("file".equals(output.toUri().getScheme())) {
        new HadoopWorkPaths(output).deleteEmptyParents(conf);
      }
    }
  }

  /** Notes a file that the format should write, and returns its path in the form for Spark. */
  String expect(Path file) {
    expected.add(file);
    return file.toString();
  }

  /**
   * Adds the stray files to the attempt, or fails it if they cannot be published correctly.
   *
   * @param mayPublish false for a stream, whose log would not list them
   */
  void collect(DaemonCommitter committer, TaskAttemptContext context, boolean mayPublish)
      throws IOException {
    Configuration conf = context.getConfiguration();
    for (Path file : expected) {
      lacksFile = lacksFile || !file.getFileSystem(conf).exists(file);
    }
    Path output = suspectedDirectory(conf);
    if (output == null) {
      return;
    }
    HadoopWorkPaths paths = new HadoopWorkPaths(output);
    // In a dynamic overwrite, the output directory is Spark's staging directory. The files belong
    // to no partition then, so the commit would replace the wrong data.
    if (mayPublish && output.equals(committer.getOutputPath())) {
      paths.move(committer.getTaskAttemptPath(context), context);
    } else if (paths.areUsed(context)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The task was not"
          + " committed, because its format wrote to " + paths.of(context) + ". A dynamic"
          + " overwrite, a Hive insert or a stream cannot publish files from there. Change the"
          + " format to write to the path that Spark gives it");
    }
  }

  /** Deletes the stray files of an aborted attempt. */
  void discard(TaskAttemptContext context) {
    Path output = suspectedDirectory(context.getConfiguration());
    if (output != null) {
      new HadoopWorkPaths(output).deleteAttempt(context);
    }
  }

  /**
   * Returns the write's output directory if there is a sign of stray files, and otherwise null.
   * Other tasks send no request, because an executor may have no credentials.
   */
  private Path suspectedDirectory(Configuration conf) {
    Path output = StrayCommitterFactory.outputDirectory(conf);
    if (output == null) {
      return null;
    }
    boolean isSuspected = lacksFile || StrayCommitterFactory.pathsGiven() != pathsBeforeTask
        || conf.getBoolean(CUSTOM_FORMAT, false)
            && StoreWrites.arePossible(output, conf, writesBeforeTask);
    return isSuspected && hasFileSystem(output, conf) ? output : null;
  }

  private static boolean hasFileSystem(Path output, Configuration conf) {
    try {
      output.getFileSystem(conf);
      return true;
    } catch (IOException | RuntimeException | LinkageError e) {
      LOG.debug("No format in this JVM can write to {} directly: {}", output, e.toString());
      return false;
    }
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Attempts;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileOutputCommitter;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.JobContext;
import org.apache.hadoop.mapred.JobContextImpl;
import org.apache.hadoop.mapred.TaskAttemptContextImpl;
import org.apache.hadoop.mapred.TaskAttemptID;
import org.apache.hadoop.mapred.TaskID;

/**
 * Hadoop's own committer of the {@code mapred} API, with algorithm 1. If the other API's committer
 * commits the job, this one keeps the job's algorithm, because a commit with algorithm 2 would
 * delete the files of tasks that have used algorithm 1.
 */
public final class MapredPassThrough extends FileOutputCommitter {
  /** Makes the committer of the context's output directory. */
  public MapredPassThrough(org.apache.hadoop.mapreduce.JobContext context) throws IOException {
    if (!MapReduceJobs.commitsOldTasksWithNewApi(context)) {
      // Hadoop's committer keeps the algorithm of its first call. Later ones get the job's context.
      isCommitJobRepeatable(
          new JobContextImpl(VersionOne.of(context.getConfiguration()), context.getJobID()));
    }
  }

  @Override
  public void setupJob(JobContext context) throws IOException {
    JobConf conf = context.getJobConf();
    Path output = FileOutputFormat.getOutputPath(conf);
    Route.checkUnbridged(output, conf);
    super.setupJob(context);
    if (output != null && MapReduceJobs.skipsRecoveryOfMaps(conf)) {
      recoverMaps(context, output);
    }
  }

  /**
   * Algorithm 1 would delete the files of the maps that a restarted application master keeps. If
   * the application master recovers nothing, it has already deleted them. If a map runs again, its
   * commit replaces them.
   */
  private void recoverMaps(JobContext context, Path output) throws IOException {
    JobConf conf = context.getJobConf();
    Path previous = new Path(output, TEMP_DIR_NAME + "/" + (Attempts.jobAttempt(conf) - 1));
    String prefix = context.getJobID().toString().replaceFirst("^job", "task") + "_m_";
    FileStatus[] maps;
    try {
      maps = previous.getFileSystem(conf).listStatus(previous, p -> p.getName().startsWith(prefix));
    } catch (FileNotFoundException e) {
      return;
    }
    for (FileStatus map : maps) {
      // A committed task's directory does not depend on the attempt's number.
      TaskAttemptID attempt = new TaskAttemptID(TaskID.forName(map.getPath().getName()), 0);
      recoverTask(new TaskAttemptContextImpl(conf, attempt));
    }
  }
}

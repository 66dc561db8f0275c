package io.commitbridge.it.statements;

import java.io.IOException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;

/** Stock Spark's committer. Its calls get the faults that the daemon's calls get. */
public final class WatchedCommitter extends FileOutputCommitter {
  public WatchedCommitter(Path path, TaskAttemptContext context) throws IOException {
    super(path, context);
  }

  @Override
  public void setupJob(JobContext context) throws IOException {
    Calls.report("SetupJob", false);
    super.setupJob(context);
    Calls.report("SetupJob", true);
  }

  @Override
  public void commitTask(TaskAttemptContext context) throws IOException {
    Calls.report("CommitTask", false);
    super.commitTask(context);
    Calls.report("CommitTask", true);
  }

  @Override
  public void commitJob(JobContext context) throws IOException {
    Calls.report("CommitJob", false);
    super.commitJob(context);
    Calls.report("CommitJob", true);
  }

  @Override
  public void abortJob(JobContext context, JobStatus.State state) throws IOException {
    Calls.report("AbortJob", false);
    super.abortJob(context, state);
  }
}

package io.commitbridge.mapred;

import io.commitbridge.internal.committer.CommitterBinding;
import io.commitbridge.internal.committer.CommitterBinding.Source;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.internal.committer.MapredPassThrough;
import io.commitbridge.internal.committer.Route;
import java.io.IOException;
import java.util.Objects;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileOutputCommitter;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobContext;
import org.apache.hadoop.mapred.JobStatus;
import org.apache.hadoop.mapred.TaskAttemptContext;

/**
 * The committer for {@code mapred.output.committer.class}: output formats of the old API, as
 * MapReduce's JobConf, Spark's saveAsTextFile and saveAsHadoopFile, and Tez use them. It extends
 * the old API's FileOutputCommitter because those formats ask only subclasses of that one for a
 * work path, and make any other committer's tasks write straight into the destination.
 *
 * <p>As {@link io.commitbridge.BridgeOutputCommitter} otherwise. The destination is the one in the
 * job's configuration. If that destination is not bridged, every call goes to the old API's own
 * FileOutputCommitter.
 */
public class BridgeOutputCommitter extends FileOutputCommitter {
  private Path outputPath;
  /** False before the first call: the old API makes committers without a context. */
  private boolean isRouted;
  /** Null if the destination is not bridged. */
  private volatile DaemonCommitter daemon;
  private FileOutputCommitter hadoop;

  /** Makes the committer. Nothing is sent. */
  public BridgeOutputCommitter() {}

  /** One instance serves one job, or one attempt; what setupJob learns is kept for commitJob. */
  private synchronized boolean isBridged(org.apache.hadoop.mapreduce.JobContext context, Path path)
      throws IOException {
    if (!isRouted || !Objects.equals(path, outputPath)) {
      daemon = Route.of(path, context.getConfiguration()) == Route.DAEMON
          ? new DaemonCommitter(path, context, new CommitterBinding(Source.MAPRED), true) : null;
      hadoop = null;
      outputPath = path;
      isRouted = true;
    }
    return daemon != null;
  }

  private org.apache.hadoop.mapreduce.OutputCommitter calls(JobContext context) throws IOException {
    return isBridged(context, FileOutputFormat.getOutputPath(context.getJobConf()))
        ? daemon : hadoop(context);
  }

  private org.apache.hadoop.mapreduce.OutputCommitter calls(TaskAttemptContext context)
      throws IOException {
    return isBridged(context, FileOutputFormat.getOutputPath(context.getJobConf()))
        ? daemon : hadoop(context);
  }

  private synchronized FileOutputCommitter hadoop(org.apache.hadoop.mapreduce.JobContext context)
      throws IOException {
    if (hadoop == null) {
      hadoop = new MapredPassThrough(context);
    }
    return hadoop;
  }

  @Override
  public Path getTaskAttemptPath(TaskAttemptContext context) throws IOException {
    return getWorkPath(context, FileOutputFormat.getOutputPath(context.getJobConf()));
  }

  @Override
  public Path getWorkPath(TaskAttemptContext context, Path path) throws IOException {
    return path != null && isBridged(context, path)
        ? daemon.getTaskAttemptPath(context) : super.getWorkPath(context, path);
  }

  @Override
  public void setupJob(JobContext context) throws IOException {
    calls(context).setupJob(context);
  }

  @Override
  public void commitJob(JobContext context) throws IOException {
    calls(context).commitJob(context);
  }

  /** Does nothing for a bridged destination: commitJob and abortJob leave nothing to clean up. */
  @Override
  @Deprecated
  public void cleanupJob(JobContext context) throws IOException {
    calls(context).cleanupJob(context);
  }

  @Override
  public void abortJob(JobContext context, int runState) throws IOException {
    if (isBridged(context, FileOutputFormat.getOutputPath(context.getJobConf()))) {
      daemon.abortJob(context, runState == JobStatus.KILLED
          ? org.apache.hadoop.mapreduce.JobStatus.State.KILLED
          : org.apache.hadoop.mapreduce.JobStatus.State.FAILED);
    } else {
      hadoop(context).abortJob(context, runState);
    }
  }

  @Override
  public boolean isCommitJobRepeatable(JobContext context) throws IOException {
    return calls(context).isCommitJobRepeatable(context);
  }

  @Override
  public boolean isRecoverySupported(JobContext context) throws IOException {
    return calls(context).isRecoverySupported(context);
  }

  /** False, which only costs reruns: without a context there's no daemon to ask. */
  @Override
  @Deprecated
  public boolean isRecoverySupported() {
    return false;
  }

  @Override
  public void setupTask(TaskAttemptContext context) throws IOException {
    calls(context).setupTask(context);
  }

  @Override
  public boolean needsTaskCommit(TaskAttemptContext context) throws IOException {
    return calls(context).needsTaskCommit(context);
  }

  @Override
  public void commitTask(TaskAttemptContext context) throws IOException {
    calls(context).commitTask(context);
  }

  @Override
  public void abortTask(TaskAttemptContext context) throws IOException {
    calls(context).abortTask(context);
  }

  @Override
  public void recoverTask(TaskAttemptContext context) throws IOException {
    calls(context).recoverTask(context);
  }

  @Override
  public String toString() {
    return "mapred.BridgeOutputCommitter{" + (daemon != null ? daemon : outputPath) + "}";
  }
}

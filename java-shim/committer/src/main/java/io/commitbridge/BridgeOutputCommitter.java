package io.commitbridge;

import io.commitbridge.internal.committer.CommitterBinding;
import io.commitbridge.internal.committer.CommitterBinding.Source;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.internal.committer.FailedCommit;
import io.commitbridge.internal.committer.Route;
import io.commitbridge.internal.committer.StrayCommitterFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The committer for Spark's {@code spark.sql.sources.outputCommitterClass} and, by
 * {@link BridgeCommitterFactory}, for MapReduce. It extends FileOutputCommitter because Spark asks
 * only subclasses of that one for a work path, and makes any other committer's tasks write straight
 * into the destination.
 *
 * <p>Every call goes to the Commitbridge daemon that {@link ConfKeys#ENDPOINTS} names; what fails
 * there is an IOException here, a {@link CommitbridgeException} or one of Hadoop's. Destinations
 * whose scheme isn't in {@link ConfKeys#SCHEMES} go to Hadoop's own FileOutputCommitter, and a
 * null path makes every call do nothing, as there. Constructors send nothing.
 */
public class BridgeOutputCommitter extends FileOutputCommitter {
  private static final Logger LOG = LoggerFactory.getLogger(BridgeOutputCommitter.class);

  private final Path outputPath;
  /** Exactly one of these two is null. */
  private final DaemonCommitter daemon;
  private final FileOutputCommitter hadoop;
  private final OutputCommitter calls;

  /** Makes the committer that an unbridged destination, or none, goes to. */
  interface Unbridged<C extends JobContext> {
    FileOutputCommitter create(Path path, C context) throws IOException;
  }

  /**
   * Makes the committer of a task, or of a driver that has such a context.
   *
   * @param outputPath the destination; null for none
   * @param context the attempt and its configuration, which the work path comes from
   * @throws IOException where Hadoop's own committer can't be made for an unbridged destination
   */
  public BridgeOutputCommitter(Path outputPath, TaskAttemptContext context) throws IOException {
    this(outputPath, context, Source.CLASS, FileOutputCommitter::new);
  }

  /** For committers that go to another one of Hadoop's where the destination isn't bridged. */
  <C extends JobContext> BridgeOutputCommitter(
      Path path, C context, Source source, Unbridged<C> unbridged) throws IOException {
    super(null, context);
    Route route = Route.of(path, context.getConfiguration());
    if (route == Route.DAEMON) {
      daemon = new DaemonCommitter(path, context, new CommitterBinding(source), false);
      hadoop = null;
    } else {
      daemon = null;
      hadoop = route == Route.PROTOCOL && context instanceof TaskAttemptContext
          ? StrayCommitterFactory.diverted(path, (TaskAttemptContext) context)
          : unbridged.create(path, context);
    }
    calls = daemon != null ? daemon : hadoop;
    outputPath = daemon != null ? daemon.getOutputPath() : path;
  }

  /**
   * Makes the committer of a driver. It has no work path.
   *
   * @param outputPath the destination; null for none
   * @param context the job and its configuration
   * @throws IOException as above
   */
  public BridgeOutputCommitter(Path outputPath, JobContext context) throws IOException {
    this(outputPath, context, Source.CLASS, FileOutputCommitter::new);
  }

  @Override
  public Path getOutputPath() {
    return outputPath;
  }

  @Override
  public Path getWorkPath() throws IOException {
    return daemon != null ? daemon.getWorkPath() : hadoop.getWorkPath();
  }

  @Override
  public void setupJob(JobContext context) throws IOException {
    if (hadoop != null) {
      Route.checkUnbridged(outputPath, context.getConfiguration());
    }
    calls.setupJob(context);
  }

  @Override
  public void commitJob(JobContext context) throws IOException {
    try {
      calls.commitJob(context);
    } catch (IOException e) {
      if (!FailedCommit.hasYielded(e, outputPath, context.getConfiguration())) {
        throw e;
      }
    }
  }

  @Override
  protected void commitJobInternal(JobContext context) throws IOException {
    calls.commitJob(context);
  }

  @Override
  public void abortJob(JobContext context, JobStatus.State state) throws IOException {
    calls.abortJob(context, state);
  }

  /** Does nothing for a bridged destination: commitJob and abortJob leave nothing to clean up. */
  @Override
  @Deprecated
  public void cleanupJob(JobContext context) throws IOException {
    calls.cleanupJob(context);
  }

  @Override
  public boolean isCommitJobRepeatable(JobContext context) throws IOException {
    return calls.isCommitJobRepeatable(context);
  }

  @Override
  public boolean isRecoverySupported(JobContext context) throws IOException {
    return calls.isRecoverySupported(context);
  }

  /** As the one with a context; false, which only costs reruns, where the daemon doesn't answer. */
  @Override
  @Deprecated
  public boolean isRecoverySupported() {
    try {
      return calls.isRecoverySupported(null);
    } catch (IOException e) {
      LOG.warn("Could not check whether tasks can be recovered, so they will run again:"
          + " committer={} error={}", calls, e.getMessage());
      return false;
    }
  }

  @Override
  public void setupTask(TaskAttemptContext context) throws IOException {
    calls.setupTask(context);
  }

  @Override
  public boolean needsTaskCommit(TaskAttemptContext context) throws IOException {
    return calls.needsTaskCommit(context);
  }

  @Override
  public boolean needsTaskCommit(TaskAttemptContext context, Path taskAttemptPath)
      throws IOException {
    return calls.needsTaskCommit(context);
  }

  @Override
  public void commitTask(TaskAttemptContext context) throws IOException {
    calls.commitTask(context);
  }

  @Override
  public void commitTask(TaskAttemptContext context, Path taskAttemptPath) throws IOException {
    calls.commitTask(context);
  }

  @Override
  public void abortTask(TaskAttemptContext context) throws IOException {
    calls.abortTask(context);
  }

  @Override
  public void abortTask(TaskAttemptContext context, Path taskAttemptPath) throws IOException {
    calls.abortTask(context);
  }

  @Override
  public void recoverTask(TaskAttemptContext context) throws IOException {
    calls.recoverTask(context);
  }

  @Override
  public Path getTaskAttemptPath(TaskAttemptContext context) {
    return daemon != null ? pendingPath(context) : hadoop.getTaskAttemptPath(context);
  }

  private Path pendingPath(TaskAttemptContext context) {
    try {
      return daemon.getTaskAttemptPath(context);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** For a bridged destination, this is the attempt's path, because committed files do not move. */
  @Override
  public Path getCommittedTaskPath(TaskAttemptContext context) {
    return daemon != null ? pendingPath(context) : hadoop.getCommittedTaskPath(context);
  }

  @Override
  protected Path getCommittedTaskPath(int applicationAttempt, TaskAttemptContext context) {
    return getCommittedTaskPath(context);
  }

  @Override
  public Path getJobAttemptPath(JobContext context) {
    return daemon != null ? daemon.getJobAttemptPath(context) : hadoop.getJobAttemptPath(context);
  }

  /** Only Hadoop's own commit asks for it, which never runs here. */
  @Override
  protected Path getJobAttemptPath(int applicationAttempt) {
    throw new UnsupportedOperationException("Commitbridge committers have no job attempt path,"
        + " because they do not commit by rename");
  }

  @Override
  public String toString() {
    return getClass().getSimpleName() + "{" + calls + "}";
  }
}

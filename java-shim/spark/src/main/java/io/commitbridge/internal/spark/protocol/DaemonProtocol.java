package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.internal.committer.FailedCommit;
import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.committer.JobCommands;
import io.commitbridge.internal.committer.JobSetup;
import io.commitbridge.internal.engine.GuardedAppend;
import io.commitbridge.internal.engine.PropertySources;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.internals.PortableProtocol;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.IOException;
import java.text.SimpleDateFormat;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.collection.Iterator;

/**
 * Spark's commit protocol for a destination that the daemon looks after. The driver makes it, and
 * each task gets a serialised copy.
 */
public final class DaemonProtocol extends PortableProtocol {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(DaemonProtocol.class);

  private final String jobId;
  private final String path;
  private final boolean dynamicPartitionOverwrite;
  private final boolean isBatchOfStream;
  /** Knows how files are called in this version of Spark. */
  private final FileNames names;
  /** What the job was set up under; null before. */
  private String token;

  /** What the commit replaces; collected on the driver, before setupJob. */
  private final transient List<Path> replaced = new ArrayList<>();
  private final transient RunningWrite write;
  private transient GuardedAppend guard;
  private transient DaemonCommitter driver;
  private transient ProtocolTask task;

  /** Nothing is sent. */
  public DaemonProtocol(RunningWrite write, String path, boolean dynamicPartitionOverwrite) {
    this(write.id, write, path, dynamicPartitionOverwrite, false);
  }

  private DaemonProtocol(String jobId, RunningWrite write, String path,
      boolean dynamicPartitionOverwrite, boolean isBatchOfStream) {
    this.jobId = jobId;
    this.write = write;
    this.path = path;
    this.dynamicPartitionOverwrite = dynamicPartitionOverwrite;
    this.isBatchOfStream = isBatchOfStream;
    names = new FileNames(write.id, path);
  }

  /** That of one batch of a streaming query, see {@link BatchBinding}. */
  static DaemonProtocol ofBatch(String id, String path) {
    // A stream that was reset uses a batch's token again once gc has deleted the old job. Names
    // with that token would overwrite the old batch's files.
    RunningWrite write = new RunningWrite(UUID.randomUUID().toString());
    return new DaemonProtocol(id, write, path, false, true);
  }

  /** Leaves the deletion to the commit: true says that Spark need not delete anything itself. */
  @Override
  public boolean deleteWithJob(FileSystem fs, Path target, boolean recursive) {
    if (token != null) {
      throw Undeclared.raise(new CommitbridgeException("INVALID_FIELD",
          "deleteWithJob must be called before setupJob: " + target));
    }
    replaced.add(target);
    return true;
  }

  @Override
  public void setupJob(JobContext context) {
    Undeclared.run(() -> setUp(context));
  }

  void setUp(JobContext context) throws IOException {
    IgnoredCommitters.warn(context.getConfiguration());
    if (context.getConfiguration().getBoolean(ReplacedPaths.DESTINATION, false)) {
      replaced.add(new Path(path));
    }
    if (!isBatchOfStream && !dynamicPartitionOverwrite && replaced.isEmpty()) {
      guard = SqlAppends.guardOf(new Path(path), context.getConfiguration());
    }
    setIds(context.getConfiguration());
    driver(context).setupJob(context);
    StrayFiles.setupJob(context.getConfiguration());
    token = driver.token();
    PropertySources.dropThoseOfDefaults(context.getConfiguration());
  }

  /** Ends the job of this name that another driver left. Returns whether it's published, and stays. */
  boolean endLeftJob(JobContext context) throws IOException {
    return driver(context).endLeftJob(context);
  }

  /** As Spark's own protocol: some formats read them on the driver. */
  private static void setIds(Configuration conf) {
    String tracker = new SimpleDateFormat("yyyyMMddHHmmss", Locale.US).format(new Date())
        + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
    TaskAttemptID attempt =
        new TaskAttemptID(new TaskID(new JobID(tracker, 0), TaskType.MAP, 0), 0);
    conf.set(MRJobConfig.ID, attempt.getJobID().toString());
    conf.set(MRJobConfig.TASK_ID, attempt.getTaskID().toString());
    conf.set(MRJobConfig.TASK_ATTEMPT_ID, attempt.toString());
    conf.setBoolean(MRJobConfig.TASK_ISMAP, true);
    conf.setInt(MRJobConfig.TASK_PARTITION, 0);
  }

  @Override
  public void commitJob(JobContext context, Iterator<TaskCommitMessage> commits) {
    List<Object> attempts = new ArrayList<>();
    while (commits.hasNext()) {
      attempts.add(commits.next().obj());
    }
    Undeclared.run(() -> publish(context, attempts));
  }

  /** @param messages what {@link #commitTask} has put into its messages */
  void publish(JobContext context, List<?> messages) throws IOException {
    Replacements replacements = new Replacements(path, context.getConfiguration());
    List<byte[]> attempts =
        messages.stream().map(replacements::detach).collect(Collectors.toList());
    if (RowReports.showNoRows(attempts)) {
      driver(context).noteNoRows();
    }
    driver(context).noteReplaced(
        replacements.complete(dynamicPartitionOverwrite, replaced, write.namedPartitions));
    StrayFiles.endJob(context.getConfiguration());
    try {
      commitAttempts(context, attempts);
    } catch (IOException e) {
      if (!FailedCommit.hasYielded(e, new Path(path), context.getConfiguration())) {
        throw e;
      }
      write.addedRows = false;
    }
    replacements.reportTo(write.listener);
  }

  /** Publishes exactly the attempts that Spark counts. */
  private void commitAttempts(JobContext context, List<byte[]> attempts) throws IOException {
    List<byte[]> pendingsets = new ArrayList<>();
    List<TaskAttemptRef> winners = new ArrayList<>();
    String withoutPendingset = null;
    for (byte[] attempt : attempts) {
      TaskMessage message = TaskMessage.parse(RowReports.detach(attempt));
      winners.add(message.attempt);
      if (message.pendingset.length > 0) {
        pendingsets.add(message.pendingset);
      } else {
        withoutPendingset = message.attempt.getAttemptId();
      }
    }
    if (pendingsets.isEmpty() && !JobSetup.isWithDriver(context.getConfiguration())) {
      driver.commitJob(context, winners);
    } else if (withoutPendingset == null) {
      driver.commitJobWithPendingsets(context, pendingsets, winners);
    } else {
      throw new CommitbridgeException("INTERNAL",
          "CommitTask returned no pendingset for " + withoutPendingset);
    }
  }

  @Override
  public void abortJob(JobContext context) {
    try {
      StrayFiles.endJob(context.getConfiguration());
      driver(context).abortJob(context, JobStatus.State.FAILED);
    } catch (IOException e) {
      // As Spark's own: what made the job fail is what people must see.
      LOG.warn("The job could not be aborted, so its uploads stay open. {}: error={}",
          JobCommands.advice("repair", token, path), e.getMessage());
    }
  }

  @Override
  public void setupTask(TaskAttemptContext context) {
    task = null;
    Undeclared.run(() -> task(context).setUp(context));
  }

  @Override
  public String newTaskTempFile(TaskAttemptContext context, Option<String> dir, String ext) {
    return newTaskTempFile(context, dir, new FileNameSpec("", ext));
  }

  @Override
  public String newTaskTempFile(
      TaskAttemptContext context, Option<String> dir, FileNameSpec spec) {
    return Undeclared.call(() -> task(context).newFile(context, dir, names.of(context, spec)));
  }

  @Override
  public String newTaskTempFileAbsPath(
      TaskAttemptContext context, String absoluteDir, String ext) {
    return newTaskTempFileAbsPath(context, absoluteDir, new FileNameSpec("", ext));
  }

  @Override
  public String newTaskTempFileAbsPath(
      TaskAttemptContext context, String absoluteDir, FileNameSpec spec) {
    return Undeclared.call(
        () -> task(context).newFileAt(context, new Path(absoluteDir), names.of(context, spec)));
  }

  @Override
  public TaskCommitMessage commitTask(TaskAttemptContext context) {
    byte[] attempt = Undeclared.call(() -> task(context).commit(context, !isBatchOfStream));
    // A stream's batch has no idempotency key, and always counts as a write with rows.
    byte[] message = isBatchOfStream ? attempt : RowReports.attach(attempt);
    return new TaskCommitMessage(dynamicPartitionOverwrite
        ? Replacements.attach(message, task.partitionFiles()) : message);
  }

  @Override
  public void abortTask(TaskAttemptContext context) {
    try {
      task(context).abort(context);
    } catch (IOException e) {
      // As Spark's own: what made the task fail is what people must see. The job's end aborts it.
      LOG.warn("The task attempt could not be aborted. The daemon aborts its uploads when the job"
          + " ends: attempt={} error={}", context.getTaskAttemptID(), e.getMessage());
    }
  }

  private DaemonCommitter driver(JobContext context) {
    if (driver == null) {
      JobBinding binding = isBatchOfStream ? new BatchBinding(jobId, write)
          : ProtocolBinding.ofDriver(write, dynamicPartitionOverwrite, replaced, guard);
      driver = new DaemonCommitter(new Path(path), context, binding, false);
    }
    return driver;
  }

  private ProtocolTask task(TaskAttemptContext context) {
    if (task == null) {
      task = new ProtocolTask(path, context, ProtocolBinding.ofTask(jobId, token));
    }
    return task;
  }
}

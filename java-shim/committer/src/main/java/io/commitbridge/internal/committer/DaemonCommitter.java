package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Interrupts;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.engine.ScriptDirectory;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.upload.AttemptFiles;
import io.commitbridge.internal.upload.AttemptRegistry;
import io.commitbridge.internal.upload.AttemptSetup;
import io.commitbridge.internal.upload.DestinationFileSystem;
import io.commitbridge.internal.upload.WorkPath;
import io.commitbridge.internal.upload.WorkPathContext;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.AbortScope;
import io.commitbridge.proto.v1.ClosedFile;
import io.commitbridge.proto.v1.CommitJobHeader;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.CommitJobResponse;
import io.commitbridge.proto.v1.CommitTaskResponse;
import io.commitbridge.proto.v1.ExactWinners;
import io.commitbridge.proto.v1.JobOrigin;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.PendingFile;
import io.commitbridge.proto.v1.SetupJobResponse;
import io.commitbridge.proto.v1.SetupTaskResponse;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The committer's calls as calls of the daemon, which answers all of them. */
public final class DaemonCommitter extends OutputCommitter {
  private static final Logger LOG = LoggerFactory.getLogger(DaemonCommitter.class);
  /** At most: a few tokens and a destination. */
  private static final int JOB_REF_BYTES = 4 * 1024;
  /** In characters, which keeps the ID within the daemon's limit of 1,024 bytes. */
  private static final int MAX_APPLICATION_ID = 200;

  private final Path outputPath;
  private final String destination;
  private final JobContext created;
  private final JobBinding binding;
  private final JobSetup setup;
  private Rerun rerun = Rerun.NO_HISTORY;
  /** The earlier job that has committed this job's idempotency key, or null. */
  private String committedBy;
  private boolean hasNoRows;
  /** Null under Spark's commit protocol, which collects stray files itself. */
  private final HadoopWorkPaths hadoopWorkPaths;
  private final ScriptFiles scriptFiles = new ScriptFiles();
  private final ScriptDirectory scriptDirectory;
  /** Whether the application master may keep maps of the previous job attempt. */
  private volatile boolean keepsMaps;
  private final FailedCommit failedCommit = new FailedCommit();
  private final ReadCheck readCheck;
  private CommitLog commitLog;
  private boolean committed;
  private byte[] pendingset = {};
  /** The answer that the tasks of Spark's commit protocol share, or null. */
  private TaskSetups.Answer sharedSetup;
  /** What the last commitTask committed; null after the attempt was restarted or aborted. */
  private WorkPath committedTask;

  /** @param isOldApi whether a task may choose its work directory, as in the mapred API */
  public DaemonCommitter(Path path, JobContext context, JobBinding binding, boolean isOldApi) {
    Configuration conf = context.getConfiguration();
    outputPath = Destination.qualify(path, conf);
    // Not URL-encoded, as Path's text isn't.
    destination = outputPath.toString();
    created = context;
    this.binding = binding;
    setup = new JobSetup(outputPath, destination, binding);
    readCheck = new ReadCheck(destination);
    scriptDirectory = new ScriptDirectory(outputPath);
    hadoopWorkPaths = binding.isToldOfCommits() ? null : new HadoopWorkPaths(outputPath, isOldApi);
    // A jar that was added to a running JVM comes too late for the services that Hadoop has read.
    conf.setIfUnset("fs." + WorkPath.SCHEME + ".impl", "io.commitbridge.BridgeFileSystem");
    conf.setIfUnset(
        "fs.AbstractFileSystem." + WorkPath.SCHEME + ".impl", WorkPathContext.class.getName());
  }

  public Path getOutputPath() {
    return outputPath;
  }

  public Path getWorkPath() throws IOException {
    if (created instanceof TaskAttemptContext) {
      return getTaskAttemptPath((TaskAttemptContext) created);
    }
    throw new IOException("This committer was created for a job, not for a task attempt, so it has"
        + " no work path: " + destination);
  }

  public Path getTaskAttemptPath(TaskAttemptContext context) throws IOException {
    WorkPath work = work(context);
    // The instance that has set the job up knows who commits it, although LocalJobRunner creates it
    // with a configuration that gives another token. Crunch commits only one of the outputs whose
    // work paths have the same parent, as Hadoop's do.
    if (hadoopWorkPaths != null && (hadoopWorkPaths.isChosenBy(context)
        || (token() == null && OtherCommitter.commits(work, context)))) {
      return hadoopWorkPaths.of(context);
    }
    Path workPath = work.path(new Settings(context.getConfiguration()));
    return hadoopWorkPaths == null ? workPath : hadoopWorkPaths.forFormat(work, workPath, context);
  }

  /** Where the given attempt writes what goes into another directory than the destination. */
  public Path getTaskAttemptPath(TaskAttemptContext context, String directory) throws IOException {
    return work(context).pathOf(new Settings(context.getConfiguration()), directory);
  }

  /** The token that setupJob used, or null. */
  public String token() {
    return setup.token();
  }

  /** There is none. The FileSystem refuses to write here, which the destination's wouldn't. */
  public Path getJobAttemptPath(JobContext context) {
    return WorkPath.top(new Settings(context.getConfiguration()), destination);
  }

  @Override
  public void setupJob(JobContext context) throws IOException {
    UriCredentials.refuse(outputPath);
    binding.check(outputPath, context.getConfiguration());
    rerun = Rerun.of(outputPath, context.getConfiguration(), binding);
    SetupJobResponse response = setup.run(context, rerun);
    if (keepsMaps && !response.getRecoveredSkippedTasks()) {
      throw new CommitbridgeException("JOB_ABORTED", "The restarted application master would keep"
          + " the finished maps, but the daemon did not recover their files for " + destination
          + ". Run the job again");
    }
    committedBy = response.getAlreadyCommitted() ? response.getCommittedBy() : null;
    scriptDirectory.setupJob(context.getConfiguration());
    TaskAttemptContext subtask = setup.shareWithTask(context, created);
    if (subtask != null) {
      // Flink never calls setupTask.
      setupTask(subtask);
    }
  }

  @Override
  public void commitJob(JobContext context) throws IOException {
    boolean isRepeated = committed;
    prepare(() -> checkNames(context, Collections.emptyList()));
    publish(context, () -> commit(context, CommitJobRequest.newBuilder()));
    if (!isRepeated) {
      FlinkSinks.refuseSecondCommit(context, destination);
    }
  }

  /** Makes the commit say that the job's files hold only a schema or a header. */
  public void noteNoRows() {
    hasNoRows = true;
  }

  /** Makes the commit name what its query has read of these directories, which it replaces. */
  public void noteReplaced(Collection<Path> directories) throws IOException {
    if (committedBy == null) {
      readCheck.name(rerun.readsOf(directories));
    }
  }

  /** As commitJob, publishing exactly the given attempts. */
  public void commitJob(JobContext context, List<TaskAttemptRef> winners) throws IOException {
    prepare(() -> checkNames(context, winners));
    publish(context, () -> commitNames(context, winners));
  }

  private List<String> checkNames(JobContext context, List<TaskAttemptRef> winners)
      throws IOException {
    return client(context).checkWinners(header(context), winners, rerun.read(), readCheck.reads());
  }

  /** Lets the job's statement change its catalog. The engine aborts the job if that fails. */
  private void prepare(Rerun.CommitCheck check) throws IOException {
    try {
      readCheck.send(() -> rerun.beforeCommit(check));
    } catch (IOException e) {
      throw rerun.failed(e);
    }
    if (rerun.hasDroppedTable()) {
      readCheck.afterDrop(rerun.needsEmptyDestination());
    }
  }

  private void commitNames(JobContext context, List<TaskAttemptRef> winners) throws IOException {
    CommitJobRequest.Builder request = CommitJobRequest.newBuilder().setHasNoRows(hasNoRows)
        .setExactWinners(ExactWinners.newBuilder().addAllAttempts(winners));
    if (readCheck.reads() != null
        || request.build().getSerializedSize() + JOB_REF_BYTES > setup.maxMessageBytes()) {
      answered(committing(context)
          .commitJobWithWinners(header(context), winners, rerun.read(), readCheck.reads()));
    } else {
      commit(context, request);
    }
  }

  /** As commitJob, publishing what the tasks' {@link #pendingset} says. */
  public void commitJobWithPendingsets(JobContext context, List<byte[]> pendingsets,
      List<TaskAttemptRef> winners) throws IOException {
    prepare(() -> {
      List<String> directories = new ArrayList<>();
      orByNames(context, () -> directories.addAll(client(context)
          .checkPendingsets(header(context), pendingsets, rerun.read(), readCheck.reads())),
          () -> directories.addAll(checkNames(context, winners)));
      return directories;
    });
    Interrupts.Action submit = () -> answered(committing(context)
        .commitJobWithPendingsets(header(context), pendingsets, rerun.read(), readCheck.reads()));
    publish(context, () -> orByNames(context, submit, () -> commitNames(context, winners)));
  }

  private static void orByNames(JobContext context, Interrupts.Action withPendingsets,
      Interrupts.Action withNames) throws IOException {
    if (JobSetup.isWithDriver(context.getConfiguration())) {
      withPendingsets.run();
    } else {
      OversizedCommit.send(withPendingsets, withNames);
    }
  }

  private DaemonClient committing(JobContext context) {
    boolean mayCancel = new Cancellation(context.getConfiguration(), binding).abortsUndecidedJob();
    return mayCancel && !rerun.hasDroppedTable()
        ? client(context).cancellingOnInterrupt() : client(context);
  }

  private CommitJobHeader header(JobContext context) throws IOException {
    return CommitJobHeader.newBuilder().setJob(jobOfDriver(context)).setHasNoRows(hasNoRows)
        .setOrigin(origin(context)).build();
  }

  /** Call this for the commit, because a table may be dropped after the job's setup. */
  private JobOrigin origin(JobContext context) {
    String application = SparkApplication.id(context.getConfiguration());
    return JobOrigin.newBuilder().setFollowsDeletion(rerun.followsDeletion())
        .setApplicationId(application.length() <= MAX_APPLICATION_ID ? application : "").build();
  }

  private void answered(CommitJobResponse response) {
    committedBy = response.getAlreadyCommitted() ? response.getCommittedBy() : null;
    if (committedBy == null) {
      commitLog.committed(LOG, token(), response);
    }
    response.getWarningsList().forEach(LOG::warn);
  }

  private void commit(JobContext context, CommitJobRequest.Builder request) throws IOException {
    request.setJob(jobOfDriver(context)).setOrigin(origin(context));
    answered(committing(context).commitJob(request.build(), rerun.read()));
  }

  private void publish(JobContext context, Interrupts.Action commit) throws IOException {
    commitLog = new CommitLog(destination, readCheck);
    if (committedBy != null) {
      // The key may have expired since SetupJob, and a commit would then publish the rows again.
      Interrupts.putOff(() -> discard(context));
    } else {
      sendCommit(context, () -> readCheck.send(commit));
    }
    new Cancellation(context.getConfiguration(), binding).dropIfTooLate(destination);
    ReplacedPaths.Notes.of(context.getConfiguration()).deleteElsewhere(context.getConfiguration());
    rerun.succeeded(committedBy == null && !hasNoRows);
    if (committedBy != null) {
      LOG.warn("The write published nothing, because its idempotency key is already committed:"
          + " destination={} key={} committed_by={}", destination,
          IdempotencyKey.of(context.getConfiguration()), committedBy);
    }
  }

  private void discard(JobContext context) {
    try {
      client(context).abortJob(AbortJobRequest.newBuilder().setJob(jobOfDriver(context))
          .setScope(AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS)
          .setReason("its idempotency key is already committed").build());
    } catch (IOException e) {
      LOG.warn("The repeated job could not be aborted, so its uploads stay open. {}: error={}",
          JobCommands.advice("repair", token(), destination), e.getMessage());
    }
  }

  private void sendCommit(JobContext context, Interrupts.Action commit) throws IOException {
    Configuration conf = context.getConfiguration();
    boolean hadSummary = SummaryFiles.remove(outputPath, conf);
    try {
      commit.run();
    } catch (InterruptedIOException e) {
      // No daemon has received the commit, or the interrupt has aborted the job.
      throw e;
    } catch (IOException cause) {
      boolean isConflict = FailedCommit.reason(cause).equals("DESTINATION_EXISTS");
      if (hadSummary && isConflict) {
        // The summary was another job's, whose output this refused job must leave whole.
        SummaryFiles.write(outputPath, conf);
      }
      IOException e = rerun.failed(isConflict ? binding.explainConflict(cause) : cause);
      if (!setup.mayHaveHappened()
          || !(binding.isToldOfCommits() || FailedCommit.isFollowedByAbort(conf))) {
        throw e;
      }
      failedCommit.resolve(
          jobOfDriver(context), e, () -> requestAbort(context, JobStatus.State.FAILED), commit);
    }
    committed = true;
    if (hadoopWorkPaths != null) {
      Interrupts.putOff(() -> hadoopWorkPaths.endJob(context, false));
    }
    SummaryFiles.write(outputPath, conf);
  }

  @Override
  public void abortJob(JobContext context, JobStatus.State state) throws IOException {
    // A query that is cancelled gets here with its interrupt pending, which would stop this too.
    Interrupts.putOff(() -> sendAbortJob(context, state));
  }

  private void sendAbortJob(JobContext context, JobStatus.State state) throws IOException {
    // An application master that recovers nothing aborts before it sets the job up.
    keepsMaps = false;
    if (!failedCommit.answersAbort()) {
      logAbort(requestAbort(context, state), state);
    }
    if (hadoopWorkPaths != null && !committed && setup.mayHaveHappened()) {
      hadoopWorkPaths.endJob(context, true);
      scriptDirectory.abortJob(context.getConfiguration());
    }
  }

  private boolean requestAbort(JobContext context, JobStatus.State state) throws IOException {
    AbortJobRequest.Builder request = AbortJobRequest.newBuilder().setJob(jobOfDriver(context))
        .setReason(String.valueOf(state));
    // An application master that didn't recover aborts under its own number before it sets that up.
    request.setScope(setup.mayHaveHappened()
        ? AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS
        : AbortScope.ABORT_SCOPE_EARLIER_ATTEMPTS);
    return client(context).abortJob(request.build()).getPublished();
  }

  private void logAbort(boolean published, JobStatus.State state) {
    if (published && committed) {
      // MapReduce's application master aborts after every job, also after this.
      LOG.info("abortJob was called after the job committed, so the output is kept: destination={}",
          destination);
    } else if (published) {
      LOG.warn("abortJob found the job published. Its output is kept, even if the engine reports a"
          + " failure: destination={} state={}", destination, state);
    } else {
      LOG.info("Job aborted: destination={} state={}", destination, state);
    }
  }

  /**
   * Ends the job that another driver has set up under this one's name, after setupJob was refused.
   *
   * @return whether its output is published, and stays
   */
  public boolean endLeftJob(JobContext context) throws IOException {
    return client(context).abortJob(AbortJobRequest.newBuilder().setJob(jobOfDriver(context))
        .setScope(AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS)
        .setPartialIsPublished(true)
        .setReason("its driver is gone and a new driver repeats the write").build())
        .getPublished();
  }

  /** Nothing: what it would clean up, commitJob and abortJob do. */
  @Override
  @Deprecated
  public void cleanupJob(JobContext context) {}

  @Override
  public boolean isCommitJobRepeatable(JobContext context) throws IOException {
    return client(context).isCommitJobRepeatable(jobOfDriver(context));
  }

  /** Takes the constructor's context if the caller has none. */
  @Override
  public boolean isRecoverySupported(JobContext context) throws IOException {
    JobContext known = context == null ? created : context;
    // Tez passes the DAG's attempt number to recoverTask in place of the task's. The daemon would
    // take a task with another number for one without output, so Tez has to run its tasks again.
    if (TezDags.isDag(known.getConfiguration())) {
      return false;
    }
    boolean skipsMaps = MapReduceJobs.skipsRecoveryOfMaps(known.getConfiguration());
    boolean isSupported = client(known).isRecoverySupported(jobOfDriver(known), skipsMaps);
    keepsMaps = isSupported && skipsMaps;
    return isSupported;
  }

  @Override
  public void setupTask(TaskAttemptContext context) throws IOException {
    WorkPath work = work(context);
    Settings settings = new Settings(context.getConfiguration());
    sharedSetup = binding.isToldOfCommits() ? TaskSetups.recent(settings, work.job()) : null;
    SetupTaskResponse response = sharedSetup != null
        ? sharedSetup.response : client(settings, context).setupTask(work.job(), attempt(context));
    if (sharedSetup == null && binding.isToldOfCommits()) {
      sharedSetup = TaskSetups.add(settings, work.job(), response);
    }
    committedTask = null;
    if (hadoopWorkPaths != null) {
      hadoopWorkPaths.setupTask(work, context);
      scriptFiles.setupTask(context.getConfiguration());
    }
    AttemptRegistry.begin(work, new AttemptSetup(settings, response));
    DestinationFileSystem.install(outputPath.toUri().getScheme(), context.getConfiguration());
  }

  /**
   * Waits for the attempt's bytes too: what the engine does next is to let one attempt of the task commit,
   * which shouldn't be one that a slow store keeps from it.
   */
  @Override
  public boolean needsTaskCommit(TaskAttemptContext context) throws IOException {
    WorkPath work = work(context);
    AttemptFiles files = AttemptRegistry.forCommit(work);
    boolean mayDeferRecord = binding.isToldOfCommits() && files != null && files.hasSizableFile();
    if (mayDeferRecord) {
      // The daemon stores the names of these uploads while their last parts are in flight.
      files.awaitOpens(Progress.of(context));
    }
    // The call shows that the daemon is there. So does a setup that it has just answered.
    boolean needed = (sharedSetup != null && sharedSetup.isRecent() && !mayDeferRecord)
        || client(context).needsTaskCommit(work.job(), attempt(context), mayDeferRecord);
    written(work, context);
    return needed;
  }

  /** The attempt's files, with all bytes at the store; null where it wrote none. */
  private static AttemptFiles written(WorkPath work, TaskAttemptContext context) throws IOException {
    AttemptFiles files = AttemptRegistry.forCommit(work);
    if (files != null) {
      files.awaitUploads(Progress.of(context));
    }
    return files;
  }

  @Override
  public void commitTask(TaskAttemptContext context) throws IOException {
    WorkPath work = work(context);
    if (work.equals(committedTask)) {
      // Done, as for FileOutputCommitter: an attempt that was committed takes no more files.
      return;
    }
    if (hadoopWorkPaths != null) {
      Path workPath = work.path(new Settings(context.getConfiguration()));
      hadoopWorkPaths.moveInto(work, workPath, context);
      scriptFiles.moveInto(workPath, context);
    }
    AttemptFiles written = written(work, context);
    List<ClosedFile> files = written == null ? Collections.emptyList() : written.closedFiles();
    CommitTaskResponse response = client(context)
        .commitTask(work.job(), attempt(context), files, binding.isToldOfCommits());
    if (response.getFiles() != files.size()) {
      throw new CommitbridgeException("INTERNAL", "CommitTask sent " + files.size()
          + " files and the daemon recorded " + response.getFiles() + ": " + work);
    }
    pendingset = response.getPendingset().toByteArray();
    AttemptRegistry.end(work);
    committedTask = work;
  }

  /** What the last commitTask returned for the driver; empty where the record is in the store. */
  public byte[] pendingset() {
    return pendingset;
  }

  @Override
  public void abortTask(TaskAttemptContext context) throws IOException {
    // So does a task that is killed. Another interrupt ends this: then the job's end aborts it.
    Interrupts.putOff(() -> sendAbortTask(context));
  }

  private void sendAbortTask(TaskAttemptContext context) throws IOException {
    WorkPath work = work(context);
    committedTask = null;
    AttemptFiles written = AttemptRegistry.end(work);
    List<PendingFile> files = written == null ? Collections.emptyList() : written.abort();
    if (hadoopWorkPaths != null) {
      hadoopWorkPaths.abortTask(context);
      scriptFiles.delete();
    }
    try {
      client(context).abortTask(work.job(), attempt(context), files);
    } catch (CommitbridgeException e) {
      if (!e.getReason().equals("JOB_NOT_FOUND")) {
        throw e;
      }
      LOG.debug("abortTask has nothing to abort, because the job does not exist: attempt={}"
          + " destination={}", work.attemptId, destination);
    }
  }

  @Override
  public void recoverTask(TaskAttemptContext context) throws IOException {
    client(context).recoverTask(work(context).job(), attempt(context));
  }

  private WorkPath work(TaskAttemptContext context) throws IOException {
    Configuration conf = context.getConfiguration();
    List<String> tokens =
        binding.names(conf, context.getTaskAttemptID().getJobID(), destination);
    return new WorkPath(tokens, Attempts.jobAttempt(conf), attemptId(context).toString(),
        destination);
  }

  /** The job by the token that this instance set up, or by every name that can be derived. */
  private JobRef jobOfDriver(JobContext context) throws IOException {
    Configuration conf = context.getConfiguration();
    List<String> tokens = setup.token() != null
        ? Collections.singletonList(setup.token())
        : binding.names(conf, context.getJobID(), destination);
    return Attempts.job(tokens, Attempts.jobAttempt(conf), destination);
  }

  public static TaskAttemptRef attempt(TaskAttemptContext context) {
    return Attempts.attempt(attemptId(context));
  }

  /** The engine's attempt id, renumbered if the engine's numbers are not unique in the job. */
  private static TaskAttemptID attemptId(TaskAttemptContext context) {
    TaskAttemptID id = context.getTaskAttemptID();
    return FlinkJobs.isAnonymous(id.getJobID())
        ? FlinkSubtasks.attemptId(context) : TezDags.attemptId(context.getConfiguration(), id);
  }

  private static DaemonClient client(JobContext context) {
    return client(new Settings(context.getConfiguration()), context);
  }

  private static DaemonClient client(Settings settings, JobContext context) {
    return new DaemonClient(settings, Progress.of(context));
  }

  @Override
  public String toString() {
    return "Commitbridge to " + destination;
  }
}

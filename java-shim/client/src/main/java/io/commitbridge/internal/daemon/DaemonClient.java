package io.commitbridge.internal.daemon;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.Rpc.Limits;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.AbortFileRequest;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.AbortJobResponse;
import io.commitbridge.proto.v1.AbortTaskRequest;
import io.commitbridge.proto.v1.AdminServiceGrpc;
import io.commitbridge.proto.v1.CheckCommitRequest;
import io.commitbridge.proto.v1.CheckCommitResponse;
import io.commitbridge.proto.v1.CheckStoreRequest;
import io.commitbridge.proto.v1.CheckStoreResponse;
import io.commitbridge.proto.v1.ClosedFile;
import io.commitbridge.proto.v1.CommitJobHeader;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.CommitJobResponse;
import io.commitbridge.proto.v1.CommitJobWithPendingsetsRequest;
import io.commitbridge.proto.v1.CommitJobWithPendingsetsResponse;
import io.commitbridge.proto.v1.CommitJobWithReadsRequest;
import io.commitbridge.proto.v1.CommitJobWithReadsResponse;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.CommitTaskResponse;
import io.commitbridge.proto.v1.GetServerInfoRequest;
import io.commitbridge.proto.v1.GetServerInfoResponse;
import io.commitbridge.proto.v1.IsCommitJobRepeatableRequest;
import io.commitbridge.proto.v1.IsRecoverySupportedRequest;
import io.commitbridge.proto.v1.IsRecoverySupportedResponse;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.JobServiceGrpc;
import io.commitbridge.proto.v1.ListCommittedFilesRequest;
import io.commitbridge.proto.v1.NeedsTaskCommitRequest;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.OpenFileResponse;
import io.commitbridge.proto.v1.OwnDeletion;
import io.commitbridge.proto.v1.PendingFile;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.proto.v1.ReadAge;
import io.commitbridge.proto.v1.RecoverTaskRequest;
import io.commitbridge.proto.v1.RepairDestinationRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import io.commitbridge.proto.v1.SetupTaskRequest;
import io.commitbridge.proto.v1.SetupTaskResponse;
import io.commitbridge.proto.v1.SignPartsRequest;
import io.commitbridge.proto.v1.SignPartsResponse;
import io.commitbridge.proto.v1.TaskAttemptRef;
import io.commitbridge.proto.v1.UploadPartHeader;
import io.commitbridge.proto.v1.UploadPartRequest;
import io.commitbridge.proto.v1.UploadPartResponse;
import io.commitbridge.proto.v1.UploadServiceGrpc;
import io.commitbridge.proto.v1.UploadedPart;
import io.grpc.Channel;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** The calls of the protocol, blocking, with their time limits. Errors are IOExceptions. */
public final class DaemonClient {
  /** A daemon drops the fields that it does not know, so it must have at least this version. */
  public static final int PROTOCOL_VERSION = 5;
  /** Validating a file, or aborting its upload, takes the daemon less than this. */
  private static final long PER_FILE_MS = 10;
  /** An abort that doesn't arrive costs little: the daemon's ledger knows the uploads. */
  private static final long ABORT_WINDOW_MS = 30_000;
  /** A daemon that restarts listens again sooner. On a crowded node an answer may take longer. */
  private static final long NOBODY_LISTENS_MS = 5_000;
  /** The daemon itself gives a listing up after ten minutes, and says why. */
  private static final long LISTING_MS = TimeUnit.MINUTES.toMillis(11);
  /** How long an impatient client waits for a restart, and for a daemon that accepts but hangs. */
  private static final long IMPATIENT_WINDOW_MS = 3_000;
  private static final long IMPATIENT_PING_MS = 5_000;
  /** To complete a future, or to send a batch, is less work than to wake a thread for it. */
  private static final Executor AT_ONCE = MoreExecutors.directExecutor();
  /** The connections on which a daemon has answered this JVM. */
  private static final Set<String> REACHED = ConcurrentHashMap.newKeySet();

  private final Settings settings;
  private final Progress progress;
  private final boolean cancelsOnInterrupt;
  private final boolean isImpatient;

  public DaemonClient(Settings settings, Progress progress) {
    this(settings, progress, false, false);
  }

  private DaemonClient(Settings settings, Progress progress, boolean cancelsOnInterrupt,
      boolean isImpatient) {
    this.settings = settings;
    this.progress = progress;
    this.cancelsOnInterrupt = cancelsOnInterrupt;
    this.isImpatient = isImpatient;
  }

  /** Returns a client for one commit, whose job an interrupt aborts if it is still undecided. */
  public DaemonClient cancellingOnInterrupt() {
    return new DaemonClient(settings, progress, true, false);
  }

  /** Returns a client that gives up within seconds, for a reader that can do without the daemon. */
  public DaemonClient impatient() {
    return new DaemonClient(settings, progress, false, true);
  }

  /**
   * A job's first call. It fails within seconds if nothing listens, which is most likely a wrong
   * address. A daemon that has answered before is probably restarting, so the call waits for it.
   */
  public GetServerInfoResponse getServerInfo(String destination, String... deletedDirectories)
      throws IOException {
    GetServerInfoRequest request = GetServerInfoRequest.newBuilder().setDestination(destination)
        .addAllDeletedDirectories(Arrays.asList(deletedDirectories)).build();
    long total = settings.connectTimeoutMs;
    // One endpoint that swallows packets must leave time for the others.
    long each = Math.max(500, total / Math.max(1, settings.endpoints.size()));
    String connection = Settings.shortHash(settings.connectionKey());
    long restartMs = REACHED.contains(connection) ? settings.rpcRetryTimeoutMs : 0;
    Limits limits = new Limits(each, Math.max(firstWindowMs(), restartMs),
        Math.max(total, restartMs)).waitingForHosts();
    GetServerInfoResponse info = call("GetServerInfo", limits, (channel, deadlineMs) ->
        AdminServiceGrpc.newFutureStub(channel).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
            .getServerInfo(request));
    REACHED.add(connection);
    if (info.getMaxProtocolVersion() < PROTOCOL_VERSION) {
      throw new CommitbridgeException("UNSUPPORTED", "Cannot use the daemon " + info.getVersion()
          + " at " + String.join(", ", settings.endpoints) + ", because it is older than this jar."
          + " Upgrade the daemons first");
    }
    return info;
  }

  public CheckStoreResponse checkStore(CheckStoreRequest request) throws IOException {
    return call("CheckStore", usual(0), (channel, deadlineMs) ->
        AdminServiceGrpc.newFutureStub(channel).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
            .checkStore(request));
  }

  /** Asks whether the daemon's own settings give this protection to the files in a directory. */
  public GetServerInfoResponse checkProtection(String directory, Protection protection)
      throws IOException {
    return call("GetServerInfo", usual(0), (channel, deadlineMs) ->
        AdminServiceGrpc.newFutureStub(channel).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
            .getServerInfo(GetServerInfoRequest.newBuilder().setDestination(directory)
                .setProtection(protection).build()));
  }

  /** @param read gives each try the age of the application's reads, or is null; also in commits */
  public SetupJobResponse setupJob(SetupJobRequest request, Supplier<ReadAge> read,
      Supplier<List<OwnDeletion>> deletions) throws IOException {
    // To recover skipped tasks, the daemon reads every task's record, and a retry starts over.
    Limits limits =
        request.getSkippedTaskPrefix().isEmpty() ? usual(0).inSpiteOfInterrupts() : wholeJob();
    return watched("SetupJob", request.getJob(), limits,
        onJobService(stub -> stub.setupJob(
            (read == null ? request.toBuilder() : request.toBuilder().setReadAge(read.get()))
                .addAllOwnDeletions(deletions.get()).build())));
  }

  /** Ends the dead jobs in a destination. */
  public void repairDestination(String destination) throws IOException {
    JobRef job =
        Attempts.job(Collections.singletonList(UUID.randomUUID().toString()), 0, destination);
    RepairDestinationRequest request = RepairDestinationRequest.newBuilder().setJob(job).build();
    long total = settings.commitJobTimeoutMs;
    watched("RepairDestination", job, new Limits(total, settings.rpcRetryTimeoutMs, total),
        onJobService(stub -> stub.repairDestination(request)));
  }

  public SetupTaskResponse setupTask(JobRef job, TaskAttemptRef attempt) throws IOException {
    SetupTaskRequest request =
        SetupTaskRequest.newBuilder().setJob(job).setAttempt(attempt).build();
    return job("SetupTask", usual(0), stub -> stub.setupTask(request));
  }

  public boolean needsTaskCommit(JobRef job, TaskAttemptRef attempt, boolean mayDeferRecord)
      throws IOException {
    NeedsTaskCommitRequest request = NeedsTaskCommitRequest.newBuilder().setJob(job)
        .setAttempt(attempt).setMayDeferRecord(mayDeferRecord).build();
    return job("NeedsTaskCommit", usual(0), stub -> stub.needsTaskCommit(request))
        .getNeedsTaskCommit();
  }

  /** @param winnersAreNamed whether commitJob will name the attempts that it publishes */
  public CommitTaskResponse commitTask(
      JobRef job, TaskAttemptRef attempt, List<ClosedFile> files, boolean winnersAreNamed)
      throws IOException {
    return call("CommitTask", usual(files.size()), (channel, deadlineMs) ->
        new MessageStream<CommitTaskRequest, CommitTaskResponse>(
            CommitMessages.ofTask(job, attempt, files, winnersAreNamed)).send(
                stream -> streaming(channel, deadlineMs).commitTask(stream)));
  }

  public void abortTask(JobRef job, TaskAttemptRef attempt, List<PendingFile> files) throws IOException {
    for (List<PendingFile> batch : Batches.of(files)) {
      AbortTaskRequest request = AbortTaskRequest.newBuilder().setJob(job).setAttempt(attempt)
          .addAllFiles(batch).build();
      job("AbortTask", aborting(batch.size()), stub -> stub.abortTask(request));
    }
  }

  public CommitJobResponse commitJob(CommitJobRequest request, Supplier<ReadAge> read)
      throws IOException {
    return watched("CommitJob", request.getJob(), wholeJob(), onJobService(stub -> stub
        .commitJob(read == null ? request : request.toBuilder().setReadAge(read.get()).build())));
  }

  /** @param files what the daemon compares with the files that the commit replaces, or null */
  public CommitJobResponse commitJobWithPendingsets(CommitJobHeader header,
      List<byte[]> pendingsets, Supplier<ReadAge> read, NamedReads files) throws IOException {
    return commitInBatches(
        header.getJob(), () -> CommitMessages.ofJob(header, pendingsets, read), files);
  }

  /** As {@link #commitJob}, with reads or for more winners than fit in one message. */
  public CommitJobResponse commitJobWithWinners(CommitJobHeader header,
      List<TaskAttemptRef> winners, Supplier<ReadAge> read, NamedReads files) throws IOException {
    return commitInBatches(
        header.getJob(), () -> CommitMessages.ofWinners(header, winners, read), files);
  }

  private CommitJobResponse commitInBatches(JobRef job,
      Supplier<List<CommitJobWithPendingsetsRequest>> messages, NamedReads files)
      throws IOException {
    if (files != null) {
      return watched("CommitJobWithReads", job, wholeJob(), (channel, deadlineMs) ->
          new MessageStream<CommitJobWithReadsRequest, CommitJobWithReadsResponse>(
              CommitMessages.withReads(messages.get(), files)).send(
                  stream -> streaming(channel, deadlineMs).commitJobWithReads(stream))).getCommit();
    }
    return CommitMessages.resultOf(
        watched("CommitJobWithPendingsets", job, wholeJob(), (channel, deadlineMs) ->
            new MessageStream<CommitJobWithPendingsetsRequest, CommitJobWithPendingsetsResponse>(
                messages.get()).send(
                    stream -> streaming(channel, deadlineMs).commitJobWithPendingsets(stream))));
  }

  /** Returns the directories that {@link #commitJobWithWinners} would write, or its refusal. */
  public List<String> checkWinners(CommitJobHeader header, List<TaskAttemptRef> winners,
      Supplier<ReadAge> read, NamedReads files) throws IOException {
    return checkCommit(() -> CommitMessages.ofWinners(header, winners, read), files);
  }

  /** The same for {@link #commitJobWithPendingsets}. */
  public List<String> checkPendingsets(CommitJobHeader header, List<byte[]> pendingsets,
      Supplier<ReadAge> read, NamedReads files) throws IOException {
    return checkCommit(() -> CommitMessages.ofJob(header, pendingsets, read), files);
  }

  private List<String> checkCommit(Supplier<List<CommitJobWithPendingsetsRequest>> messages,
      NamedReads files) throws IOException {
    NamedReads reads = files == null ? new NamedReads(Collections.emptyList(), false) : files;
    long total = settings.commitJobTimeoutMs;
    Limits limits = new Limits(total, settings.rpcRetryTimeoutMs, total);
    return call("CheckCommit", limits, (channel, deadlineMs) ->
        new MessageStream<CheckCommitRequest, CheckCommitResponse>(Iterables.transform(
            CommitMessages.withReads(messages.get(), reads),
            message -> CheckCommitRequest.newBuilder().setCommit(message).build()))
            .send(stream -> streaming(channel, deadlineMs).checkCommit(stream)))
        .getDirectoriesList();
  }

  public AbortJobResponse abortJob(AbortJobRequest request) throws IOException {
    return job("AbortJob", wholeJob(), stub -> stub.abortJob(request));
  }

  /** Returns whether the job is aborted. If not, its commit tells how it ends. */
  private boolean cancel(JobRef job) throws IOException {
    AbortJobResponse response = abortJob(AbortJobRequest.newBuilder().setJob(job)
        .setOnlyIfUndecided(true).setReason("its commit was cancelled").build());
    return !response.getDecided() && !response.getPublished();
  }

  public boolean isCommitJobRepeatable(JobRef job) throws IOException {
    IsCommitJobRepeatableRequest request =
        IsCommitJobRepeatableRequest.newBuilder().setJob(job).build();
    return job("IsCommitJobRepeatable", usual(0), stub -> stub.isCommitJobRepeatable(request))
        .getRepeatable();
  }

  /** @param skipsTasks whether the engine keeps some tasks without calling recoverTask */
  public boolean isRecoverySupported(JobRef job, boolean skipsTasks) throws IOException {
    IsRecoverySupportedRequest request =
        IsRecoverySupportedRequest.newBuilder().setJob(job).setSkipsTasks(skipsTasks).build();
    IsRecoverySupportedResponse response =
        job("IsRecoverySupported", usual(0), stub -> stub.isRecoverySupported(request));
    return response.getSupported() && (!skipsTasks || response.getRecoversSkippedTasks());
  }

  public void recoverTask(JobRef job, TaskAttemptRef attempt) throws IOException {
    RecoverTaskRequest request = RecoverTaskRequest.newBuilder().setJob(job).setAttempt(attempt)
        // MapReduce recovers only attempts that its history calls successful.
        .setSucceeded(true).build();
    // It runs on the application master's dispatcher; what isn't recovered is run again.
    Limits quick = new Limits(settings.rpcTimeoutMs, firstWindowMs(),
        Math.max(settings.rpcTimeoutMs, firstWindowMs()));
    job("RecoverTask", quick, stub -> stub.recoverTask(request));
  }

  public OpenFileResponse openFile(OpenFileRequest.Builder file) throws IOException {
    return openFile(file, usual(0));
  }

  /** With {@code more_uris}. No endpoint is asked twice: each try may open all of them. */
  public OpenFileResponse openFilesOnce(OpenFileRequest.Builder files) throws IOException {
    return openFile(files, limits(0, 0));
  }

  private OpenFileResponse openFile(OpenFileRequest.Builder file, Limits limits)
      throws IOException {
    OpenFileRequest request = file.addAllDataPlanes(settings.dataPlanes).build();
    return upload("OpenFile", limits, stub -> stub.openFile(request));
  }

  public SignPartsResponse signParts(SignPartsRequest request) throws IOException {
    return upload("SignParts", usual(0), stub -> stub.signParts(request));
  }

  /**
   * Sends a part through the daemon.
   *
   * @param onTry is given each try, and may cancel it
   */
  public UploadedPart uploadPart(UploadPartHeader header, List<ByteString> data,
      Consumer<Future<?>> onTry) throws IOException {
    // Lazy, because the data may be on a disk and too large for the heap.
    Iterable<UploadPartRequest> messages = Iterables.concat(
        Collections.singleton(UploadPartRequest.newBuilder().setHeader(header).build()),
        Iterables.transform(data, piece -> UploadPartRequest.newBuilder().setData(piece).build()));
    Limits limits = Limits.withoutDeadline(settings.uploadRetryTimeoutMs);
    TransferWatch watch = new TransferWatch(settings, progress);
    Rpc.Call<UploadPartResponse> call = (channel, noDeadline) -> {
      MessageStream<UploadPartRequest, UploadPartResponse> stream = new MessageStream<>(messages);
      Future<UploadPartResponse> answer = stream.send(UploadServiceGrpc.newStub(channel)::uploadPart);
      watch.follow(channel, stream);
      onTry.accept(answer);
      return answer;
    };
    try (Channels.Lease lease = Channels.lease(settings)) {
      return Rpc.call(lease.channels(), "UploadPart", limits, Progress.unthrottled(watch), call)
          .getPart();
    }
  }

  public void abortFile(JobRef job, TaskAttemptRef attempt, PendingFile file) throws IOException {
    AbortFileRequest request = AbortFileRequest.newBuilder().setJob(job).setAttempt(attempt)
        .setFile(file).build();
    upload("AbortFile", aborting(1), stub -> stub.abortFile(request));
  }

  /** Returns the files below each of the directories that the daemon serves. */
  public Map<Path, List<FileStatus>> listCommittedFiles(List<Path> directories) throws IOException {
    return listCommittedFiles(directories, request -> request).files;
  }

  /** @param options sets the further fields of each try's request */
  public CommittedFiles listCommittedFiles(List<Path> directories,
      UnaryOperator<ListCommittedFilesRequest.Builder> options) throws IOException {
    long windowMs = settings.rpcRetryTimeoutMs;
    Limits limits = new Limits(LISTING_MS, windowMs, LISTING_MS + windowMs);
    ListingCall call =
        new ListingCall(directories, options, isImpatient ? IMPATIENT_PING_MS : settings.rpcTimeoutMs);
    return call("ListCommittedFiles", limits, Progress.unthrottled(call), call);
  }

  private interface Stub<S, T> {
    ListenableFuture<T> call(S stub);
  }

  private <T> T job(String name, Limits limits, Stub<JobServiceGrpc.JobServiceFutureStub, T> call)
      throws IOException {
    return call(name, limits, onJobService(call));
  }

  private static <T> Rpc.Call<T> onJobService(Stub<JobServiceGrpc.JobServiceFutureStub, T> call) {
    return (channel, deadlineMs) -> call.call(JobServiceGrpc
        .newFutureStub(channel).withExecutor(AT_ONCE).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS));
  }

  private <T> T upload(
      String name, Limits limits, Stub<UploadServiceGrpc.UploadServiceFutureStub, T> call)
      throws IOException {
    return call(name, limits, (channel, deadlineMs) -> call.call(UploadServiceGrpc
        .newFutureStub(channel).withExecutor(AT_ONCE).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)));
  }

  private static JobServiceGrpc.JobServiceStub streaming(Channel channel, long deadlineMs) {
    return JobServiceGrpc.newStub(channel).withExecutor(AT_ONCE)
        .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
  }

  private <T> T call(String name, Limits limits, Rpc.Call<T> call) throws IOException {
    return call(name, limits, progress, call);
  }

  private <T> T call(String name, Limits limits, Progress ticks, Rpc.Call<T> call)
      throws IOException {
    try (Channels.Lease lease = Channels.lease(settings)) {
      return Rpc.call(lease.channels(), name,
          isImpatient ? limits.impatient(IMPATIENT_WINDOW_MS) : limits, ticks, call);
    }
  }

  private <T> T watched(String name, JobRef job, Limits limits, Rpc.Call<T> call) throws IOException {
    CommitWatch watch = new CommitWatch(job, progress);
    try (Channels.Lease lease = Channels.lease(settings)) {
      return Rpc.call(lease.channels(), name, limits, Progress.of(watch), watch.following(call),
          cancelsOnInterrupt ? () -> cancel(job) : null);
    }
  }

  private long firstWindowMs() {
    return Math.min(NOBODY_LISTENS_MS, settings.connectTimeoutMs);
  }

  private Limits usual(int files) {
    return limits(settings.rpcRetryTimeoutMs, files);
  }

  private Limits aborting(int files) {
    return limits(Math.min(ABORT_WINDOW_MS, settings.rpcRetryTimeoutMs), files);
  }

  private Limits limits(long windowMs, int files) {
    long tryMs = settings.rpcTimeoutMs + PER_FILE_MS * files;
    return new Limits(tryMs, windowMs, Math.max(tryMs, windowMs) + windowMs);
  }

  private Limits wholeJob() {
    long total = settings.commitJobTimeoutMs;
    return new Limits(total, settings.rpcRetryTimeoutMs, total).inSpiteOfInterrupts();
  }
}

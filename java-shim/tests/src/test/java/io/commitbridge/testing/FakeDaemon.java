package io.commitbridge.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.commitbridge.proto.v1.*;
import io.grpc.Context;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The three services, which record what they're asked and answer what the test wants. */
public final class FakeDaemon implements AutoCloseable {
  /** What a call does before it answers: throws, or waits. */
  public interface Hook {
    void run(Message request) throws Exception;
  }

  /** Does not respond until the call is cancelled or times out. */
  public static final Hook HANG = request -> Await.until(Context.current()::isCancelled);

  public final List<Message> calls = new CopyOnWriteArrayList<>();
  public final List<String> authorizations = new CopyOnWriteArrayList<>();
  /** Hadoop's user of each call. */
  public final List<String> users = new CopyOnWriteArrayList<>();
  private final Map<String, Deque<Hook>> hooks = new ConcurrentHashMap<>();
  private final AtomicInteger uploads = new AtomicInteger();
  private final Map<String, String> uploadIds = new ConcurrentHashMap<>();
  private final FakeStore store;
  private Server server;
  private final int port;
  /** From the next restart on. */
  public volatile ServerCredentials credentials = InsecureServerCredentials.create();
  public volatile long partBytes = 8 * 1024 * 1024;
  /** False imitates a daemon whose part sizes are configured. */
  public volatile boolean knowsParallelParts;
  public volatile List<DataPlane> planes = Arrays.asList(DataPlane.DATA_PLANE_DIRECT);
  public volatile int maxVersion = 5;
  public volatile long maxMessageBytes = 4 * 1024 * 1024;
  /** As a daemon whose store can't presign. */
  public volatile long maxInlineBytes;
  public volatile long maxInlineBytesPerAttempt = 1024 * 1024;
  public volatile boolean published;
  public volatile boolean isDecided;
  /** If not empty, CheckStore names this key before it gives its verdict. */
  public volatile String witnessKey = "";
  public volatile StoreVerdict verdict = StoreVerdict.STORE_VERDICT_SAME;
  public volatile boolean knowsMoreUris = true;
  public final List<String> failsAmongMore = new CopyOnWriteArrayList<>();
  /** As a daemon of a job with TASK_RECORDS_DRIVER: so many bytes of pendingset a task. */
  public volatile int pendingsetBytes;
  public volatile boolean isAlreadyCommitted;
  public volatile boolean expectsToRecoverSkippedTasks;
  public volatile long expiresInSeconds = 900;
  /** Unspecified, as from a daemon that does not sign checksums. */
  public volatile ChecksumAlgorithm partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_UNSPECIFIED;

  public FakeDaemon(FakeStore store) throws IOException {
    this.store = store;
    port = Ports.unused();
    server = start();
  }

  private Server start() throws IOException {
    return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port), credentials)
        .addService(new Jobs()).addService(new Uploads()).addService(new Admin())
        .intercept(new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            String value = headers.get(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER));
            authorizations.add(String.valueOf(value));
            users.add(headers.get(
                Metadata.Key.of("x-hadoop-user", Metadata.ASCII_STRING_MARSHALLER)));
            return next.startCall(call, headers);
          }
        }).build().start();
  }

  public String endpoint() {
    return "127.0.0.1:" + port;
  }

  /** As kill -9: every connection breaks. */
  public void kill() throws InterruptedException {
    server.shutdownNow();
    server.awaitTermination(10, TimeUnit.SECONDS);
  }

  public void restart() throws IOException {
    server = start();
  }

  @Override
  public void close() throws InterruptedException {
    kill();
  }

  public FakeDaemon onNext(String call, Hook hook) {
    hooks.computeIfAbsent(call, name -> new ConcurrentLinkedDeque<>()).add(hook);
    return this;
  }

  public FakeDaemon failNext(String call, Status.Code code, String reason, long retryMs) {
    return onNext(call, request -> {
      throw Answers.error(code, reason, retryMs);
    });
  }

  public <T extends Message> List<T> calls(Class<T> type) {
    List<T> found = new ArrayList<>();
    for (Message call : calls) {
      if (type.isInstance(call)) {
        found.add(type.cast(call));
      }
    }
    return found;
  }

  public <T extends Message> T only(Class<T> type) {
    List<T> found = calls(type);
    if (found.size() != 1) {
      throw new AssertionError(found.size() + " calls of " + type.getSimpleName());
    }
    return found.get(0);
  }

  /** What OpenFile was asked for, by however many calls. */
  public List<String> openedUris() {
    List<String> uris = new ArrayList<>();
    calls(OpenFileRequest.class).forEach(open -> uris.addAll(urisOf(open)));
    return uris;
  }

  public static List<String> urisOf(OpenFileRequest open) {
    List<String> uris = new ArrayList<>(open.getMoreUrisList());
    uris.add(0, open.getUri());
    return uris;
  }

  /** The latest upload of a file. The files of an attempt are opened in any order. */
  public String uploadOf(String uri) {
    return uploadIds.get(uri);
  }

  private <T> void answer(String name, Message request, StreamObserver<T> out, T response) {
    calls.add(request);
    Deque<Hook> waiting = hooks.get(name);
    Hook hook = waiting == null ? null : waiting.poll();
    try {
      if (hook != null) {
        hook.run(request);
      }
    } catch (Exception e) {
      out.onError(e);
      return;
    }
    out.onNext(response);
    out.onCompleted();
  }

  private SignedPart sign(PendingFile file, int part, List<PartChecksum> checksums, int index) {
    SignedPart.Builder signed = sign(file, part).toBuilder();
    if (file.getPartChecksumValue() == 0) {
      return signed.build();
    }
    if (index >= checksums.size() || checksums.get(index).getAlgorithm() != file.getPartChecksum()) {
      return signed.clearUrl().build();
    }
    boolean md5 = file.getPartChecksum() == ChecksumAlgorithm.CHECKSUM_ALGORITHM_MD5;
    return signed.putHeaders(md5 ? "content-md5" : "x-amz-checksum-crc32",
        Base64.getEncoder().encodeToString(checksums.get(index).getValue().toByteArray())).build();
  }

  private SignedPart sign(PendingFile file, int part) {
    return SignedPart.newBuilder().setPartNumber(part).setSizeBytes(partBytes)
        .setUrl(store.url(file.getUploadId(), part))
        .putHeaders("x-test", "sent")
        .setExpireTime(com.google.protobuf.Timestamp.newBuilder()
            .setSeconds(System.currentTimeMillis() / 1000 + expiresInSeconds))
        .build();
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void checkStore(CheckStoreRequest q, StreamObserver<CheckStoreResponse> out) {
      answer("CheckStore", q, out, q.getWitnessKey().equals(witnessKey)
          ? CheckStoreResponse.newBuilder().setVerdict(verdict).setCoversBucket(true).build()
          : CheckStoreResponse.newBuilder().setWitnessKey(witnessKey).build());
    }

    @Override
    public void getServerInfo(GetServerInfoRequest q, StreamObserver<GetServerInfoResponse> out) {
      answer("GetServerInfo", q, out, GetServerInfoResponse.newBuilder().setVersion("9.9.9")
          .setMinProtocolVersion(1).setMaxProtocolVersion(maxVersion)
          .addAllDataPlanes(planes)
          .setLimits(Limits.newBuilder().setMaxMessageBytes(maxMessageBytes)).build());
    }
  }

  private final class Uploads extends UploadServiceGrpc.UploadServiceImplBase {
    @Override
    public void openFile(OpenFileRequest q, StreamObserver<OpenFileResponse> out) {
      OpenFileResponse.Builder response = open(q, q.getUri());
      if (knowsMoreUris) {
        for (String uri : q.getMoreUrisList()) {
          response.addMore(
              failsAmongMore.contains(uri) ? OpenFileResponse.newBuilder() : open(q, uri));
        }
      }
      answer("OpenFile", q, out, response.build());
    }

    private OpenFileResponse.Builder open(OpenFileRequest q, String uri) {
      PendingFile file = PendingFile.newBuilder().setUri(uri)
          .setUploadId("u" + uploads.incrementAndGet()).setHandle(ByteString.copyFromUtf8("h"))
          .setPartChecksumValue(q.getSendsChecksums() ? partChecksum.getNumber() : 0)
          .setParallelParts(knowsParallelParts && q.getParallelParts())
          .setStreamed(q.getDataPlanesList().equals(Arrays.asList(DataPlane.DATA_PLANE_STREAM)))
          .build();
      uploadIds.put(file.getUri(), file.getUploadId());
      OpenFileResponse.Builder response = OpenFileResponse.newBuilder().setFile(file);
      for (int part = 1; part <= q.getPartsToSign(); part++) {
        response.addSignedParts(sign(file, part, q.getFirstPartChecksumsList(),
            part == 1 ? urisOf(q).indexOf(uri) : Integer.MAX_VALUE));
      }
      return response;
    }

    @Override
    public void signParts(SignPartsRequest q, StreamObserver<SignPartsResponse> out) {
      SignPartsResponse.Builder response = SignPartsResponse.newBuilder();
      for (int i = 0; i < q.getCount(); i++) {
        response.addSignedParts(sign(q.getFile(), q.getFirstPartNumber() + i, q.getChecksumsList(), i));
      }
      answer("SignParts", q, out, response.build());
    }

    @Override
    public StreamObserver<UploadPartRequest> uploadPart(StreamObserver<UploadPartResponse> out) {
      return new StreamObserver<UploadPartRequest>() {
        private UploadPartHeader header;

        @Override
        public void onNext(UploadPartRequest message) {
          if (message.hasHeader()) {
            header = message.getHeader();
          } else {
            calls.add(message);
          }
        }

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {
          answer("UploadPart", header, out, UploadPartResponse.newBuilder().setPart(
              UploadedPart.newBuilder().setPartNumber(header.getPartNumber())).build());
        }
      };
    }

    @Override
    public void abortFile(AbortFileRequest q, StreamObserver<AbortFileResponse> out) {
      answer("AbortFile", q, out, AbortFileResponse.getDefaultInstance());
    }
  }

  private final class Jobs extends JobServiceGrpc.JobServiceImplBase {
    /** A failure comes after the first of two messages. */
    @Override
    public void listCommittedFiles(
        ListCommittedFilesRequest q, StreamObserver<ListCommittedFilesResponse> out) {
      out.onNext(listed("p=1/a.csv"));
      answer("ListCommittedFiles", q, out, listed("12:30.csv"));
    }

    private ListCommittedFilesResponse listed(String path) {
      return ListCommittedFilesResponse.newBuilder()
          .addFiles(CommittedFile.newBuilder().setPath(path)).build();
    }

    @Override
    public void setupJob(SetupJobRequest q, StreamObserver<SetupJobResponse> out) {
      answer("SetupJob", q, out,
          SetupJobResponse.newBuilder().setToken(q.getJob().getTokens(0))
              .setAlreadyCommitted(isAlreadyCommitted).build());
    }

    @Override
    public void setupTask(SetupTaskRequest q, StreamObserver<SetupTaskResponse> out) {
      answer("SetupTask", q, out,
          SetupTaskResponse.newBuilder().setToken(q.getJob().getTokens(0))
              .setMaxInlineBytes(maxInlineBytes).setPartChecksum(partChecksum)
              .setMaxInlineBytesPerAttempt(maxInlineBytesPerAttempt).build());
    }

    @Override
    public void needsTaskCommit(
        NeedsTaskCommitRequest q, StreamObserver<NeedsTaskCommitResponse> out) {
      answer("NeedsTaskCommit", q, out,
          NeedsTaskCommitResponse.newBuilder().setNeedsTaskCommit(true).build());
    }

    @Override
    public StreamObserver<CommitTaskRequest> commitTask(StreamObserver<CommitTaskResponse> out) {
      return new StreamObserver<CommitTaskRequest>() {
        private long files;
        private CommitTaskRequest header;

        @Override
        public void onNext(CommitTaskRequest message) {
          calls.add(message);
          if (message.hasHeader()) {
            header = message;
          }
          files += message.getFiles().getFilesCount();
        }

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {
          calls.remove(header);
          answer("CommitTask", header, out, CommitTaskResponse.newBuilder().setFiles(files)
              .setPendingset(Answers.pendingset(header.getHeader().getAttempt(), pendingsetBytes))
              .build());
        }
      };
    }

    @Override
    public void abortTask(AbortTaskRequest q, StreamObserver<AbortTaskResponse> out) {
      answer("AbortTask", q, out, AbortTaskResponse.getDefaultInstance());
    }

    @Override
    public void commitJob(CommitJobRequest q, StreamObserver<CommitJobResponse> out) {
      answer("CommitJob", q, out, CommitJobResponse.getDefaultInstance());
    }

    @Override
    public StreamObserver<CommitJobWithPendingsetsRequest> commitJobWithPendingsets(
        StreamObserver<CommitJobWithPendingsetsResponse> out) {
      return new StreamObserver<CommitJobWithPendingsetsRequest>() {
        private CommitJobWithPendingsetsRequest header;

        @Override
        public void onNext(CommitJobWithPendingsetsRequest message) {
          if (message.hasHeader()) {
            header = message;
          } else {
            calls.add(message);
          }
        }

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {
          answer("CommitJobWithPendingsets", header, out,
              CommitJobWithPendingsetsResponse.getDefaultInstance());
        }
      };
    }

    @Override
    public void abortJob(AbortJobRequest q, StreamObserver<AbortJobResponse> out) {
      answer("AbortJob", q, out, AbortJobResponse.newBuilder().setPublished(published)
          .setDecided(isDecided).build());
    }

    @Override
    public void isCommitJobRepeatable(
        IsCommitJobRepeatableRequest q, StreamObserver<IsCommitJobRepeatableResponse> out) {
      answer("IsCommitJobRepeatable", q, out,
          IsCommitJobRepeatableResponse.newBuilder().setRepeatable(true).build());
    }

    @Override
    public void isRecoverySupported(
        IsRecoverySupportedRequest q, StreamObserver<IsRecoverySupportedResponse> out) {
      answer("IsRecoverySupported", q, out,
          IsRecoverySupportedResponse.newBuilder().setSupported(true)
              .setRecoversSkippedTasks(expectsToRecoverSkippedTasks).build());
    }

    @Override
    public void recoverTask(RecoverTaskRequest q, StreamObserver<RecoverTaskResponse> out) {
      answer("RecoverTask", q, out, RecoverTaskResponse.getDefaultInstance());
    }
  }
}

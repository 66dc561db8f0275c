package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.sun.net.httpserver.HttpServer;
import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.FakeDaemon;
import io.commitbridge.testing.LoggedLines;
import io.commitbridge.testing.Ports;
import io.grpc.Context;
import io.grpc.Status;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Daemons that are away, come back, or refuse. */
@Timeout(180)
class RetryTest extends OutageFixture {
  /** A call that waits for one of these limits hangs, which fails the test. */
  private void removeTimeLimits() {
    conf.set(ConfKeys.CONNECT_TIMEOUT, "1h");
    conf.set(ConfKeys.RPC_TIMEOUT, "1h");
    conf.set(ConfKeys.RPC_RETRY_TIMEOUT, "1h");
  }

  private static String stackTrace(Throwable thrown) {
    StringWriter text = new StringWriter();
    thrown.printStackTrace(new PrintWriter(text));
    return text.toString();
  }

  @Test
  void missingDaemonFailsSetupWithinSeconds() throws Exception {
    removeTimeLimits();
    String nowhere = "127.0.0.1:" + Ports.unused();
    for (String endpoint : Arrays.asList(nowhere, "unix:///nowhere/commitbridge.sock")) {
      conf.set(ConfKeys.ENDPOINTS, endpoint);
      IOException e =
          assertThrows(IOException.class, () -> committer(task(0, 0)).setupJob(job()));
      assertTrue(e.getMessage().contains(endpoint), e.getMessage());
      assertTrue(e.getMessage().contains(ConfKeys.ENDPOINTS), e.getMessage());
      assertTrue(e.getMessage().contains("spark.excludeOnFailure.enabled"), e.getMessage());
      assertEquals("UNREACHABLE", ((CommitbridgeException) e).getReason());
      assertFalse(stackTrace(e).contains("StatusRuntimeException"), stackTrace(e));
    }
    conf.set(ConfKeys.ENDPOINTS, daemon.endpoint());
  }

  @Test
  void missingSocketIsCalledMissing() throws Exception {
    conf.set(ConfKeys.ENDPOINTS, "unix:///nowhere/commitbridge.sock");
    conf.set(ConfKeys.CONNECT_TIMEOUT, "5s");
    IOException e = assertThrows(IOException.class, () -> committer(task(0, 0)).setupJob(job()));
    assertTrue(e.getMessage().contains("there is no such file"), e.getMessage());
    assertTrue(e.getMessage().contains(ConfKeys.ENDPOINTS), e.getMessage());
    assertFalse(e.getMessage().contains("TLS"), e.getMessage());
  }

  /** A try may begin when there is next to no time left for it. */
  @Test
  void causeIsKeptWhenTheLastTriesAreCutShort() throws Exception {
    FakeClock.install();
    Status missing = Status.UNAVAILABLE.withCause(new FileNotFoundException());
    Status late = Status.DEADLINE_EXCEEDED.withDescription("ClientCall started after its deadline");
    AtomicInteger tries = new AtomicInteger();
    try (Channels.Lease lease = Channels.lease(new Settings(conf))) {
      IOException e = assertThrows(IOException.class, () -> Rpc.call(lease.channels(), "SetupJob",
          new Rpc.Limits(60_000, 60_000, 500), Progress.NONE,
          (channel, deadlineMs) -> Futures.immediateFailedFuture(
              (tries.getAndIncrement() == 0 ? missing : late).asRuntimeException())));
      assertTrue(e.getMessage().contains("there is no such file"), e.getMessage());
      assertTrue(tries.get() > 1, "only one try");
    }
  }

  @Test
  void serverOfHttp1IsNamedAsSuch() throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.start();
    try {
      conf.set(ConfKeys.ENDPOINTS, "127.0.0.1:" + server.getAddress().getPort());
      IOException e = assertThrows(IOException.class, () -> committer(task(0, 0)).setupJob(job()));
      assertTrue(e.getMessage().contains("speaks HTTP/1, not gRPC"), e.getMessage());
      assertTrue(e.getMessage().contains(ConfKeys.ENDPOINTS), e.getMessage());
    } finally {
      server.stop(0);
    }
  }

  @Test
  void silentDaemonFailsSetupWithinSeconds() throws Exception {
    removeTimeLimits();
    try (ServerSocket silent = Ports.silent()) {
      conf.set(ConfKeys.ENDPOINTS, "127.0.0.1:" + silent.getLocalPort());
      conf.set(ConfKeys.CONNECT_TIMEOUT, "2s");
      IOException e =
          assertThrows(IOException.class, () -> committer(task(0, 0)).setupJob(job()));
      assertTrue(e.getMessage().contains(ConfKeys.ENDPOINTS), e.getMessage());
    }
  }

  @Test
  void setupOutlastsTheConnectTimeoutIfTheDaemonHasAnsweredBefore() throws Exception {
    removeTimeLimits();
    new DaemonClient(new Settings(conf), Progress.NONE).getServerInfo(DESTINATION.toString());
    conf.set(ConfKeys.CONNECT_TIMEOUT, "1s");
    daemon.onNext("GetServerInfo", FakeDaemon.HANG);
    committer(task(0, 0)).setupJob(job());
    daemon.only(SetupJobRequest.class);
  }

  @Test
  void daemonThatAnswersLateIsWaitedFor() throws Exception {
    // As on a node with far more processes than cores.
    FakeClock clock = FakeClock.install();
    AtomicLong allowedMs = new AtomicLong();
    daemon.onNext("GetServerInfo", request -> {
      allowedMs.set(Context.current().getDeadline().timeRemaining(TimeUnit.MILLISECONDS));
      clock.advance(7_000);
    });
    committer(task(0, 0)).setupJob(job());
    assertTrue(allowedMs.get() > 7_000, "the deadline left only " + allowedMs + " ms");
    daemon.only(SetupJobRequest.class);
  }

  @Test
  void nextEndpointIsTriedWhereTheFirstIsSilentForLong() throws Exception {
    try (ServerSocket silent = Ports.silent()) {
      conf.set(ConfKeys.ENDPOINTS, "127.0.0.1:" + silent.getLocalPort() + "," + daemon.endpoint());
      conf.set(ConfKeys.CONNECT_TIMEOUT, "14s");
      committer(task(0, 0)).setupJob(job());
      daemon.only(SetupJobRequest.class);
    }
  }

  @Test
  void nextEndpointTakesOver() throws Exception {
    removeTimeLimits();
    conf.set(ConfKeys.ENDPOINTS, "127.0.0.1:" + Ports.unused() + "," + daemon.endpoint());
    committer(task(0, 0)).setupJob(job());
    daemon.only(SetupJobRequest.class);
  }

  @Test
  void daemonThatDiesInACallIsWaitedFor() throws Exception {
    TaskAttemptRef ref = Attempts.attempt(attemptId(0, 0));
    write(committer(task(0, 0)).getWorkPath(), "x", bytes(10));
    CountDownLatch dead = new CountDownLatch(1);
    daemon.onNext("CommitTask", request -> {
      daemon.kill();
      dead.countDown();
    });
    FakeClock.install().after(1_500, () -> {
      dead.await();
      restartAndAwaitConnection();
    });
    committer(task(0, 0)).commitTask(task(0, 0));
    List<CommitTaskRequest> sent = daemon.calls(CommitTaskRequest.class);
    assertEquals(2, sent.stream().filter(CommitTaskRequest::hasHeader)
        .filter(message -> message.getHeader().getAttempt().equals(ref)).count());
    assertEquals(2, sent.stream().filter(CommitTaskRequest::hasFiles).count(), "sent as a whole");
  }

  @Test
  void longOutageIsLoggedOnceAndItsEndToo() throws Exception {
    daemon.kill();
    // Long enough for another failure after the warning, whatever the random delays are.
    FakeClock.install().after(15_000, this::restartAndAwaitConnection);
    List<String> lines = LoggedLines.of(() -> committer(task(0, 0)).commitJob(job()));
    assertEquals(2, lines.size(), lines.toString());
    assertTrue(lines.get(0).matches("WARN .*No Commitbridge daemon answers CommitJob at "
        + daemon.endpoint() + " for [5-9] s .*Connection refused.* up to 1[0-5] s more"),
        lines.get(0));
    assertTrue(lines.get(1).matches("INFO .*CommitJob succeeded at " + daemon.endpoint()
        + ", (1[5-9]|20) s after the first attempt"), lines.get(1));
  }

  @Test
  void unavailableStoreIsWaitedForAsLongAsTheServerSays() throws Exception {
    FakeClock.install();
    daemon.failNext("CommitJob", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 200);
    committer(task(0, 0)).commitJob(job());
    assertEquals(2, daemon.calls(CommitJobRequest.class).size());

    // This delay fills the window. The client's own backoff would reach the third, successful try.
    conf.set(ConfKeys.RPC_RETRY_TIMEOUT, "1s");
    for (int i = 0; i < 2; i++) {
      daemon.failNext("CommitJob", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 1_200);
    }
    assertThrows(CommitbridgeException.class, () -> committer(task(0, 0)).commitJob(job()));
    assertEquals(4, daemon.calls(CommitJobRequest.class).size());
  }

  @Test
  void unavailableStoreIsGivenUpAfterTheWindow() throws Exception {
    FakeClock.install();
    conf.set(ConfKeys.RPC_RETRY_TIMEOUT, "1s");
    for (int i = 0; i < 50; i++) {
      daemon.failNext("CommitJob", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 200);
    }
    CommitbridgeException e = assertThrows(
        CommitbridgeException.class, () -> committer(task(0, 0)).commitJob(job()));
    assertEquals("STORE_UNAVAILABLE", e.getReason());
    assertTrue(daemon.calls(CommitJobRequest.class).size() <= 6, "five delays fill the window");
    assertTrue(daemon.calls(CommitJobRequest.class).size() > 2);
  }

  @Test
  void commitJobWaitsForADaemonNoLongerThanOtherCalls() throws Exception {
    conf.set(ConfKeys.RPC_RETRY_TIMEOUT, "1s");
    conf.set(ConfKeys.COMMIT_JOB_TIMEOUT, "1h");
    daemon.kill();
    CommitbridgeException e = assertThrows(
        CommitbridgeException.class, () -> committer(task(0, 0)).commitJob(job()));
    assertEquals("UNREACHABLE", e.getReason());
  }

  @Test
  void refusalsAreNotRepeated() throws Exception {
    daemon.failNext("CommitJob", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    CommitbridgeException e = assertThrows(
        CommitbridgeException.class, () -> committer(task(0, 0)).commitJob(job()));
    assertEquals("JOB_ABORTED", e.getReason());
    assertTrue(e.getMessage().contains("told so by the test"), e.getMessage());
    assertFalse(stackTrace(e).contains("StatusRuntimeException"), stackTrace(e));
    daemon.only(CommitJobRequest.class);
  }

  @Test
  void lostRaceIsRepeated() throws Exception {
    daemon.failNext("AbortJob", Status.Code.ABORTED, "CONCURRENT_OPERATION", 0);
    committer(task(0, 0)).abortJob(job(), org.apache.hadoop.mapreduce.JobStatus.State.FAILED);
    assertEquals(2, daemon.calls(AbortJobRequest.class).size());
  }

  @Test
  void callWithoutAnswerIsRepeated() throws Exception {
    conf.set(ConfKeys.RPC_TIMEOUT, "1s");
    daemon.onNext("NeedsTaskCommit", FakeDaemon.HANG);
    assertTrue(committer(task(0, 0)).needsTaskCommit(task(0, 0)));
    assertEquals(2, daemon.calls(NeedsTaskCommitRequest.class).size());
  }

  @Test
  void tokenFileIsSentAndReadAgain(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("token");
    Files.write(file, "first\n".getBytes(StandardCharsets.UTF_8));
    conf.set(ConfKeys.AUTH_TOKEN_FILE, file.toString());
    BridgeOutputCommitter committer = committer(task(0, 0));
    committer.commitJob(job());
    Files.write(file, "second-one\n".getBytes(StandardCharsets.UTF_8));
    committer.commitJob(job());
    assertEquals(Arrays.asList("Bearer first", "Bearer second-one"), daemon.authorizations);
    Files.delete(file);
    IOException e = assertThrows(IOException.class, () -> committer.commitJob(job()));
    assertTrue(e.getMessage().contains(ConfKeys.AUTH_TOKEN_FILE), e.getMessage());
  }

  @Test
  void manyFilesGoInBatches() throws Exception {
    List<ClosedFile> files = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      files.add(ClosedFile.newBuilder().setPending(PendingFile.newBuilder()
          .setUri("s3a://bucket/table/some/long/partition=" + i + "/part-00000.snappy.parquet")
          .setUploadId("an-upload-id-as-long-as-those-of-aws-are-" + i)).build());
    }
    DaemonClient client = new DaemonClient(new Settings(conf), Progress.NONE);
    JobRef job = Attempts.job(Collections.singletonList("t"), 0, "s3a://bucket/table");
    assertEquals(20_000,
        client.commitTask(job, Attempts.attempt(attemptId(0, 0)), files, false).getFiles());
    List<CommitTaskRequest> sent = daemon.calls(CommitTaskRequest.class);
    assertTrue(sent.size() > 4, sent.size() + " messages");
    for (CommitTaskRequest message : sent) {
      assertTrue(message.getSerializedSize() <= 600 * 1024);
    }
  }
}

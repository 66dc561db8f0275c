package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.Answers;
import io.commitbridge.testing.Await;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.Ports;
import io.grpc.Status;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import org.apache.hadoop.mapreduce.JobStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A notebook's cancel, a scheduler's time-out, a task that is killed: what is reported is what happened. */
class InterruptsTest extends Fixture {
  private final Thread caller = Thread.currentThread();

  @AfterEach
  void noInterruptIsLeft() {
    Thread.interrupted();
  }

  /** Interrupts the caller during the call, and responds once it has caught the interrupt. */
  private void interruptDuring(String call) {
    daemon.onNext(call, request -> {
      caller.interrupt();
      Await.until(() -> !caller.isInterrupted());
    });
  }

  @Test
  void commitJobIsWaitedForAndTheInterruptIsKept() throws Exception {
    interruptDuring("CommitJob");
    committer(task(0, 0)).commitJob(job());
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    daemon.only(CommitJobRequest.class);
  }

  @Test
  void commitJobIsRepeatedUntilItsOutcomeIsKnown() throws Exception {
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      throw Answers.error(Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 500);
    });
    committer(task(0, 0)).commitJob(job());
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    assertEquals(2, daemon.calls(CommitJobRequest.class).size());
  }

  @Test
  void commitJobIsNotSentAfterAnInterrupt() throws Exception {
    BridgeOutputCommitter committer = committer(task(0, 0));
    caller.interrupt();
    assertThrows(InterruptedIOException.class, () -> committer.commitJob(job()));
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    assertEquals(0, daemon.calls(CommitJobRequest.class).size());
  }

  @Test
  void commitJobThatNoDaemonHeardOfEndsAtOnce() throws Exception {
    conf.set(ConfKeys.ENDPOINTS, "127.0.0.1:" + Ports.unused());
    BridgeOutputCommitter committer = committer(task(0, 0));
    FakeClock.install().after(500, caller::interrupt);
    assertThrows(InterruptedIOException.class, () -> committer.commitJob(job()));
    conf.set(ConfKeys.ENDPOINTS, daemon.endpoint());
  }

  @Test
  void commitJobIsGivenUpWhenItsTimeIsOver() throws Exception {
    conf.set(ConfKeys.COMMIT_JOB_TIMEOUT, "3s");
    CountDownLatch end = new CountDownLatch(1);
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      end.await();
    });
    BridgeOutputCommitter committer = committer(task(0, 0));
    // So that the connection is open and its time is the commit's alone.
    committer.setupJob(job());
    String text = assertThrows(
        IOException.class, () -> committer.commitJob(job())).getMessage();
    end.countDown();
    assertTrue(text.contains("CommitJob"), text);
    assertTrue(Thread.interrupted(), "the interrupt is still there");
  }

  /** Else nobody would end it, or abortJob would end another driver's job of this name. */
  @Test
  void setupJobAndAbortJobAreWaitedForToo() throws Exception {
    BridgeOutputCommitter committer = committer(task(0, 0));
    interruptDuring("SetupJob");
    committer.setupJob(job());
    interruptDuring("AbortJob");
    committer.abortJob(job(), JobStatus.State.FAILED);
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    assertEquals(AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS,
        daemon.only(AbortJobRequest.class).getScope());
  }

  /** Its engine doesn't count it, and the abort that follows takes back what it may have committed. */
  @Test
  void killedTaskStopsInItsCommit() throws Exception {
    BridgeOutputCommitter committer = committer(task(1, 0));
    write(committer.getWorkPath(), "x", bytes(10));
    CountDownLatch end = new CountDownLatch(1);
    daemon.onNext("CommitTask", request -> {
      caller.interrupt();
      end.await();
    });
    assertThrows(InterruptedIOException.class, () -> committer.commitTask(task(1, 0)));
    committer.abortTask(task(1, 0));
    end.countDown();
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    assertEquals(1, daemon.only(AbortTaskRequest.class).getFilesCount());
  }
}

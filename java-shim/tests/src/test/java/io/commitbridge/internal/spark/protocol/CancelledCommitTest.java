package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.Answers;
import io.commitbridge.testing.Await;
import io.commitbridge.testing.FakeDaemon;
import io.grpc.Status;
import java.io.InterruptedIOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spark cancels a statement by interrupting the thread that waits for its commit. */
class CancelledCommitTest extends ProtocolFixture {
  private final Thread caller = Thread.currentThread();

  @AfterEach
  void noInterruptIsLeft() {
    Thread.interrupted();
  }

  /** The commit succeeds once the daemon has received the cancel. */
  private void commitDespiteInterrupt() {
    BridgeCommitProtocol driver = setUpJob();
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      Await.until(() -> !daemon.calls(AbortJobRequest.class).isEmpty());
    });
    driver.commitJob(job(), messages());
    assertTrue(daemon.only(AbortJobRequest.class).getOnlyIfUndecided());
    daemon.only(CommitJobRequest.class);
  }

  @Test
  void anUndecidedJobIsAborted() {
    BridgeCommitProtocol driver = setUpJob();
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      FakeDaemon.HANG.run(request);
    });
    assertThrows(InterruptedIOException.class, () -> driver.commitJob(job(), messages()));
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    assertTrue(daemon.only(AbortJobRequest.class).getOnlyIfUndecided());
  }

  @Test
  void anInterruptBetweenTwoTriesAbortsTheJobBeforeTheSecond() {
    BridgeCommitProtocol driver = setUpJob();
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      throw Answers.error(Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 60_000);
    });
    assertThrows(InterruptedIOException.class, () -> driver.commitJob(job(), messages()));
    daemon.only(CommitJobRequest.class);
    daemon.only(AbortJobRequest.class);
  }

  @Test
  void decidedJobIsWaitedForAndKeepsItsInterrupt() {
    daemon.isDecided = true;
    commitDespiteInterrupt();
    assertTrue(Thread.interrupted(), "the interrupt is still there");
  }

  @Test
  void jobThatIsAlreadyPublishedSucceeds() {
    daemon.published = true;
    commitDespiteInterrupt();
  }

  /** Spark's own protocol calls the FileSystem next, which an interrupt would fail. */
  @Test
  void committerClassClearsAnInterruptThatCameTooLate() throws Exception {
    conf.set("spark.app.id", "app-1");
    daemon.isDecided = true;
    daemon.onNext("CommitJob", request -> {
      caller.interrupt();
      Await.until(() -> !daemon.calls(AbortJobRequest.class).isEmpty());
    });
    committer(task(0, 0)).commitJob(job());
    assertFalse(Thread.interrupted());
  }
}

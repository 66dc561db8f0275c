package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.JobTokens;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.LocalStoreFileSystem;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.junit.jupiter.api.Test;

/** A commitJob call that fails, although the job may be published. */
class FailedCommitTest extends ProtocolFixture {
  private void failNext(String call) {
    daemon.failNext(call, Status.Code.INTERNAL, "INTERNAL", 0);
  }

  private BridgeOutputCommitter committerWhoseCommitFails() throws IOException {
    BridgeOutputCommitter committer = committer(task(0, 0));
    committer.setupJob(job());
    failNext("CommitJob");
    return committer;
  }

  private void commitOneTaskThroughTheProtocol() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    TaskCommitMessage message = setUpTask(driver, task(0, 0)).commitTask(task(0, 0));
    driver.commitJob(job(), messages(message));
  }

  @Test
  void protocolSucceedsIfTheDaemonConfirmsTheSameWinners() throws Exception {
    daemon.published = true;
    failNext("CommitJob");
    commitOneTaskThroughTheProtocol();
    List<CommitJobRequest> commits = daemon.calls(CommitJobRequest.class);
    assertEquals(1, commits.get(0).getExactWinners().getAttemptsCount());
    assertEquals(commits.get(0), commits.get(1));
  }

  @Test
  void protocolSucceedsWithTaskRecordsAtTheDriver() throws Exception {
    conf.set(ConfKeys.TASK_RECORDS, "driver");
    daemon.pendingsetBytes = 100;
    daemon.published = true;
    failNext("CommitJobWithPendingsets");
    commitOneTaskThroughTheProtocol();
    daemon.only(AbortJobRequest.class);
  }

  @Test
  void streamingBatchIsLogged() throws Exception {
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    StreamingBatch batch = StreamingBatch.setUp(job(), "query", DESTINATION.toString(), "1");
    daemon.published = true;
    failNext("CommitJob");
    AtomicBoolean logged = new AtomicBoolean();
    batch.commitJob(job(), messages().iterator(), files -> logged.set(true));
    assertTrue(logged.get());
  }

  @Test
  void committerClassSucceeds() throws Exception {
    daemon.published = true;
    committerWhoseCommitFails().commitJob(job());
    assertEquals(2, daemon.calls(CommitJobRequest.class).size());
  }

  @Test
  void failsIfAnOperatorPublishedOtherOutput() throws Exception {
    daemon.published = true;
    BridgeOutputCommitter committer = committerWhoseCommitFails();
    daemon.failNext("CommitJob", Status.Code.FAILED_PRECONDITION, "JOB_COMMITTED", 0);
    assertEquals("JOB_COMMITTED",
        assertThrows(CommitbridgeException.class, () -> committer.commitJob(job())).getReason());
  }

  @Test
  void errorSaysThatTheOutputIsPublishedIfTheConfirmationFails() throws Exception {
    daemon.published = true;
    BridgeOutputCommitter committer = committerWhoseCommitFails();
    failNext("CommitJob");
    String message = assertThrows(IOException.class, () -> committer.commitJob(job())).getMessage();
    assertTrue(message.startsWith("The job's output is published"), message);
  }

  @Test
  void unpublishedJobFailsAndIsAbortedOnce() throws Exception {
    BridgeOutputCommitter committer = committerWhoseCommitFails();
    assertThrows(CommitbridgeException.class, () -> committer.commitJob(job()));
    committer.abortJob(job(), JobStatus.State.FAILED);
    daemon.only(AbortJobRequest.class);
    daemon.only(CommitJobRequest.class);
  }

  @Test
  void failedAbortIsReportedByBothCallsAndCanBeRepeated() throws Exception {
    BridgeOutputCommitter committer = committerWhoseCommitFails();
    failNext("AbortJob");
    Throwable[] notes =
        assertThrows(IOException.class, () -> committer.commitJob(job())).getSuppressed();
    assertEquals(1, notes.length);
    assertTrue(notes[0].getMessage().contains("may be published"), notes[0].getMessage());
    AbortJobRequest abort = daemon.only(AbortJobRequest.class);
    assertTrue(notes[0].getMessage().contains("`commitbridge jobs show "
        + abort.getJob().getTokens(0) + " " + abort.getJob().getDestination() + "`"));
    assertThrows(IOException.class, () -> committer.abortJob(job(), JobStatus.State.FAILED));
    committer.abortJob(job(), JobStatus.State.KILLED);
    assertEquals(2, daemon.calls(AbortJobRequest.class).size());
  }

  @Test
  void callerOutsideAKnownEngineCanRepeatTheCommit() throws Exception {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
    BridgeOutputCommitter committer = committerWhoseCommitFails();
    assertThrows(IOException.class, () -> committer.commitJob(job()));
    committer.commitJob(job());
    assertEquals(0, daemon.calls(AbortJobRequest.class).size());
  }
}

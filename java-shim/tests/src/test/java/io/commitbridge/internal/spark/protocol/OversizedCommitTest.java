package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.grpc.Status;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A commit whose pendingsets are rejected for their size. */
class OversizedCommitTest extends ProtocolFixture {
  private void commit() throws Exception {
    daemon.pendingsetBytes = 100;
    BridgeCommitProtocol driver = setUpJob();
    daemon.failNext(
        "CommitJobWithPendingsets", Status.Code.RESOURCE_EXHAUSTED, "LIMIT_EXCEEDED", 0);
    driver.commitJob(job(), messages(setUpTask(driver, task(3, 1)).commitTask(task(3, 1))));
  }

  @Test
  void namesItsTasksUntilTheirRecordsAreStored() throws Exception {
    daemon.failNext("CommitJob", Status.Code.FAILED_PRECONDITION, "WINNER_NOT_COMMITTED", 0);
    commit();
    List<CommitJobRequest> calls = daemon.calls(CommitJobRequest.class);
    assertEquals(2, calls.size());
    assertEquals(Collections.singletonList(DaemonCommitter.attempt(task(3, 1))),
        calls.get(1).getExactWinners().getAttemptsList());
  }

  @Test
  void failsIfOnlyTheDriverHasTheRecords() {
    conf.set(ConfKeys.TASK_RECORDS, "driver");
    CommitbridgeException error = assertThrows(CommitbridgeException.class, this::commit);
    assertEquals("LIMIT_EXCEEDED", error.getReason());
    assertEquals(0, daemon.calls(CommitJobRequest.class).size());
  }
}

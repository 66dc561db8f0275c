package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.internal.committer.TaskSetups;
import io.commitbridge.internal.daemon.FakeClock;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.NeedsTaskCommitRequest;
import io.commitbridge.proto.v1.SetupTaskRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.grpc.Status;
import java.io.IOException;
import java.security.PrivilegedExceptionAction;
import java.util.Collections;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.spark.mapred.SparkHadoopMapRedUtil;
import org.junit.jupiter.api.Test;

/** The calls that the commit protocol spares where the daemon has just answered. */
class QuickTasksTest extends ProtocolFixture {
  private final FakeClock clock = FakeClock.install();

  @Test
  void tasksInQuickSuccessionShareOneSetupAndDoNotAskWhetherToCommit() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    for (int number = 0; number < 3; number++) {
      setUpTask(driver, task(number, 0)).commitTask(task(number, 0));
    }
    assertEquals(1, daemon.calls(SetupTaskRequest.class).size());
    assertEquals(0, daemon.calls(NeedsTaskCommitRequest.class).size());
    assertEquals(3, daemon.calls(CommitTaskRequest.class).size());
    daemon.calls(CommitTaskRequest.class)
        .forEach(commit -> assertEquals(0, commit.getHeader().getFileCount()));
    assertEquals(3, SparkHadoopMapRedUtil.ASKED.size());
  }

  @Test
  void anotherJobAndAnotherUserAskForThemselves() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    BridgeCommitProtocol other = setUpJob("other");
    setUpTask(driver, task(0, 0)).commitTask(task(0, 0));
    setUpTask(other, task(0, 0)).commitTask(task(0, 0));
    UserGroupInformation.createRemoteUser("etl").doAs((PrivilegedExceptionAction<Object>)
        () -> setUpTask(driver, task(1, 0)).commitTask(task(1, 0)));
    assertEquals(3, daemon.calls(SetupTaskRequest.class).size());
  }

  @Test
  void neitherAnOldAnswerNorARefusalSetsATaskUp() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    setUpTask(driver, task(0, 0)).commitTask(task(0, 0));
    clock.advance(TaskSetups.JUST_ANSWERED_MS);
    for (int attempt = 0; attempt < 2; attempt++) {
      daemon.failNext("SetupTask", Status.Code.NOT_FOUND, "JOB_NOT_FOUND", 0);
      int number = attempt;
      assertThrows(IOException.class, () -> setUpTask(driver, task(1, number)));
    }
  }

  @Test
  void taskWhoseDaemonHasFailedSinceItsAnswerDoesNotTakeTheRightToCommit() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    setUpTask(driver, task(0, 0)).abortTask(task(0, 0));
    long halfMs = TaskSetups.JUST_ANSWERED_MS / 2;
    clock.advance(halfMs);
    BridgeCommitProtocol task = setUpTask(driver, task(1, 0));
    // A shared answer is as old as it is, however young the task.
    daemon.only(SetupTaskRequest.class);
    clock.advance(halfMs);
    daemon.failNext("NeedsTaskCommit", Status.Code.NOT_FOUND, "JOB_NOT_FOUND", 0);
    assertThrows(IOException.class, () -> task.commitTask(task(1, 0)));
    assertEquals(Collections.emptyList(), SparkHadoopMapRedUtil.ASKED);
    task.abortTask(task(1, 0));
  }

  private BridgeCommitProtocol setUpJob(String id) {
    BridgeCommitProtocol driver = new BridgeCommitProtocol(id, DESTINATION.toString(), false);
    driver.setupJob(job());
    return driver;
  }
}

package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.AbortScope;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupTaskRequest;
import io.commitbridge.testing.Fixture;
import io.grpc.Status;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.hadoop.mapreduce.task.JobContextImpl;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The calls of Pig, which has one committer for each STORE of a YARN job. */
class PigCallsTest extends Fixture {
  private static final String JOB_ID = "job_20260101_0007";

  @BeforeEach
  void leaveSpark() {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
  }

  @Test
  void secondStoreGetsATokenThatItsTasksAndItsCommitUse() throws IOException {
    refuseNextSetup();
    daemon.failNext("SetupTask", Status.Code.NOT_FOUND, "JOB_NOT_FOUND", 0);
    BridgeOutputCommitter master = committer(task(0, 0));
    master.setupJob(job(JOB_ID));
    committer(task(1, 0)).setupTask(task(1, 0));
    master.commitJob(job(JOB_ID));

    String token = daemon.calls(SetupJobRequest.class).get(1).getJob().getTokens(0);
    assertTrue(token.matches(JOB_ID + "-[0-9a-f]{16}"), token);
    assertEquals(Arrays.asList(JOB_ID, token),
        daemon.calls(SetupTaskRequest.class).get(1).getJob().getTokensList());
    assertEquals(token, daemon.only(CommitJobRequest.class).getJob().getTokens(0));
  }

  @Test
  void otherDriverWithTheSameIdAndDestinationIsRefusedAndAbortsNothing() throws IOException {
    refuseNextSetup();
    BridgeOutputCommitter master = committer(task(0, 0));
    CommitbridgeException e =
        assertThrows(CommitbridgeException.class, () -> master.setupJob(job(JOB_ID)));
    master.abortJob(job(JOB_ID), JobStatus.State.FAILED);

    assertEquals("JOB_EXISTS", e.getReason());
    assertEquals(1, daemon.calls(SetupJobRequest.class).size());
    assertEquals(
        AbortScope.ABORT_SCOPE_EARLIER_ATTEMPTS, daemon.only(AbortJobRequest.class).getScope());
  }

  @Test
  void givenTokenIsRefusedForASecondDestinationWithTheFix() {
    conf.set(ConfKeys.JOB_TOKEN, uuid);
    refuseNextSetup();
    daemon.failNext("SetupTask", Status.Code.NOT_FOUND, "JOB_NOT_FOUND", 0);
    IOException e =
        assertThrows(IOException.class, () -> committer(task(0, 0)).setupJob(job(JOB_ID)));

    assertTrue(e.getMessage().contains("leave commitbridge.job.token unset"), e.getMessage());
    assertEquals(1, daemon.calls(SetupJobRequest.class).size());
  }

  @Test
  void eachDirectFetchGetsANewTokenThatItsTaskUses() throws IOException {
    for (int i = 0; i < 2; i++) {
      TaskAttemptContext context = new TaskAttemptContextImpl(
          new Configuration(conf), new TaskAttemptID("", 1, TaskType.MAP, 1, 1));
      BridgeOutputCommitter committer = committer(context);
      committer.setupJob(new JobContextImpl(new Configuration(conf), new JobID()));
      committer.setupTask(context);
      assertEquals(daemon.calls(SetupJobRequest.class).get(i).getJob(),
          daemon.calls(SetupTaskRequest.class).get(i).getJob());
    }
    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertNotEquals(setups.get(0).getJob(), setups.get(1).getJob());
  }

  private void refuseNextSetup() {
    daemon.failNext("SetupJob", Status.Code.ALREADY_EXISTS, "JOB_EXISTS", 0);
  }
}

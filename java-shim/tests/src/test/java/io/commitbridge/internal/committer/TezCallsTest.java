package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The calls of Tez's MROutputCommitter and MROutput. */
class TezCallsTest extends Fixture {
  private static final String CLUSTER = "1700000000000";

  @BeforeEach
  void startTheFirstDag() {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
    startDag(1);
  }

  @Test
  void verticesOfOneDagRepeatTheSameSetup() throws IOException {
    setUpVertex("first");
    setUpVertex("second");
    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertEquals(setups.get(0), setups.get(1));
  }

  @Test
  void twoDagsWithOneGivenTokenAreDifferentDrivers() throws IOException {
    conf.set(ConfKeys.JOB_TOKEN, uuid);
    setUpVertex("first");
    startDag(2);
    setUpVertex("first");
    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertNotEquals(setups.get(0).getSetupId(), setups.get(1).getSetupId());
  }

  @Test
  void tasksWithOneIndexInDifferentVerticesAreDifferentTasks() throws IOException {
    for (int vertex : new int[] {0, 1, 12}) {
      TaskAttemptContext context = context(CLUSTER + vertex, 7);
      writeFile(context).commitTask(context);
    }
    List<String> tasks = Arrays.asList("r-000007", "r-1000007", "r-12000007");
    assertEquals(tasks, daemon.calls(OpenFileRequest.class).stream()
        .map(open -> open.getAttempt().getTask()).collect(Collectors.toList()));
    assertEquals(tasks, daemon.calls(CommitTaskRequest.class).stream()
        .filter(CommitTaskRequest::hasHeader)
        .map(commit -> commit.getHeader().getAttempt().getTask()).collect(Collectors.toList()));
  }

  @Test
  void taskWithoutAUniqueNumberIsRefused() {
    for (TaskAttemptContext context : Arrays.asList(
        context(CLUSTER + 2000, 0), context(CLUSTER + 1, 1_000_000), context("other", 0))) {
      Exception e =
          assertThrows(IllegalArgumentException.class, () -> committer(context).setupTask(context));
      assertTrue(e.getMessage().contains("at most 2000 vertices"), e.getMessage());
    }
  }

  @Test
  void emptyTaskCommitsInAContainerThatHoldsFilesOfAFailedDag() throws IOException {
    TaskAttemptContext failed = context(CLUSTER + 0, 0);
    BridgeOutputCommitter left = writeFile(failed);
    try {
      startDag(2);
      TaskAttemptContext next = context(CLUSTER + 0, 0);
      committer(next).setupTask(next);
      committer(next).commitTask(next);
      assertEquals(0, daemon.only(CommitTaskRequest.class).getHeader().getFileCount());
    } finally {
      left.abortTask(failed);
    }
  }

  @Test
  @SuppressWarnings("deprecation")
  void tasksAreNotRecovered() throws IOException {
    assertFalse(committer(context(CLUSTER, 0)).isRecoverySupported());
  }

  private void startDag(int number) {
    conf.set(JobTokens.TEZ_COMMITTER_UUID, "dag_" + CLUSTER + "_0001_" + number);
  }

  private void setUpVertex(String name) throws IOException {
    conf.set(MRJobConfig.JOB_NAME, name);
    committer(context(CLUSTER, 0)).setupJob(job("job_" + CLUSTER + "_0001"));
  }

  private TaskAttemptContext context(String identifier, int task) {
    return new TaskAttemptContextImpl(
        new JobConf(conf), new TaskAttemptID(identifier, 1, TaskType.REDUCE, task, 0));
  }

  private BridgeOutputCommitter writeFile(TaskAttemptContext context) throws IOException {
    BridgeOutputCommitter committer = committer(context);
    committer.setupTask(context);
    write(committer.getWorkPath(), "part-" + context.getJobID(), bytes(10));
    return committer;
  }
}

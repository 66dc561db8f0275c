package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.AbortTaskRequest;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import io.grpc.Status;
import java.io.IOException;
import java.net.URL;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.task.JobContextImpl;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The calls of Flink's HadoopOutputFormat. Each subtask has its own copy of the configuration. */
class FlinkCallsTest extends Fixture {
  private static final String RUN_ID = "commitbridge.job.run-id";

  @BeforeEach
  void identifyTheRun() {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
    conf.set(RUN_ID, uuid);
  }

  @Test
  void subtasksAndMasterOfOneRunUseOneJob() throws IOException {
    runNewApiSubtask(1);
    runOldApiSubtask(2);
    committer(new TaskAttemptContextImpl(new Configuration(conf), subtask(1)))
        .commitJob(new JobContextImpl(new Configuration(conf), new JobID()));

    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertEquals(setups.get(0), setups.get(1));
    assertEquals(uuid, setups.get(0).getJob().getTokens(0));
    assertEquals(uuid, daemon.only(CommitJobRequest.class).getJob().getTokens(0));
  }

  @Test
  void secondSinkForOneDirectoryFailsTheJob() throws IOException {
    TaskAttemptContext context = new TaskAttemptContextImpl(conf, subtask(1));
    BridgeOutputCommitter first = committer(context);
    first.commitJob(context);
    first.commitJob(context);
    new BridgeOutputCommitter(new Path(DESTINATION, "other"), context).commitJob(context);

    IOException e = assertThrows(IOException.class, () -> committer(context).commitJob(context));
    assertTrue(e.getMessage().contains("Give each sink its own directory"), e.getMessage());
  }

  @Test
  void runsInARowUseDifferentJobs() throws IOException {
    runNewApiSubtask(1);
    conf.set(RUN_ID, uuid + "-next");
    runNewApiSubtask(1);

    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertNotEquals(setups.get(0).getJob(), setups.get(1).getJob());
  }

  @Test
  void restartedSubtaskOfTheNewApiOutranksEarlierExecutions() throws IOException {
    occupyTwoAttemptNumbers();
    runNewApiSubtask(1);
    assertWroteAsAttemptThree();
  }

  @Test
  void restartedSubtaskOfTheOldApiOutranksEarlierExecutions() throws IOException {
    occupyTwoAttemptNumbers();
    runOldApiSubtask(1);
    assertWroteAsAttemptThree();
  }

  @Test
  void subtaskFailsIfItCannotReserveANumber() {
    daemon.failNext("CommitTask", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    assertThrows(IOException.class, () -> runNewApiSubtask(1));
    assertEquals(0, daemon.calls(OpenFileRequest.class).size());
  }

  @Test
  void runWithoutAnIdIsRefusedBeforeItWrites() {
    conf.unset(RUN_ID);
    IOException e = assertThrows(IOException.class, () -> runNewApiSubtask(1));
    assertTrue(e.getMessage().contains("Set " + RUN_ID), e.getMessage());
    assertEquals(0, daemon.calls(SetupJobRequest.class).size());
  }

  @Test
  void givenTokenAloneDoesNotMakeTwoCallersOneRun() throws IOException {
    conf.unset(RUN_ID);
    conf.set(ConfKeys.JOB_TOKEN, uuid);
    runNewApiSubtask(1);
    daemon.failNext("SetupJob", Status.Code.ALREADY_EXISTS, "JOB_EXISTS", 0);
    IOException e = assertThrows(IOException.class, () -> runNewApiSubtask(2));

    assertTrue(e.getMessage().contains("Set " + RUN_ID), e.getMessage());
    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    assertNotEquals(setups.get(0).getSetupId(), setups.get(1).getSetupId());
  }

  @Test
  void laterRunWorksAfterTheClassLoaderOfTheFirstIsClosed() throws IOException {
    AtomicBoolean closed = new AtomicBoolean();
    Configuration first = new Configuration(conf);
    first.addResource("any-site.xml");
    first.setClassLoader(new ClassLoader(getClass().getClassLoader()) {
      @Override
      public URL getResource(String name) {
        if (closed.get()) {
          throw new IllegalStateException("The class loader is closed");
        }
        return super.getResource(name);
      }
    });
    JobConf shared = new JobConf(first);
    runNewApiSubtask(shared, 1);
    closed.set(true);
    shared.reloadConfiguration();

    conf.set(RUN_ID, uuid + "-next");
    runNewApiSubtask(1);
    assertEquals(2, daemon.calls(OpenFileRequest.class).size());
  }

  private void occupyTwoAttemptNumbers() {
    daemon.failNext("CommitTask", Status.Code.ALREADY_EXISTS, "ATTEMPT_EXISTS", 0)
        .failNext("CommitTask", Status.Code.ALREADY_EXISTS, "ATTEMPT_EXISTS", 0);
  }

  private void assertWroteAsAttemptThree() {
    assertEquals(Arrays.asList(0, 1, 2, 3), daemon.calls(CommitTaskRequest.class).stream()
        .filter(CommitTaskRequest::hasHeader)
        .map(request -> request.getHeader().getAttempt().getAttemptNumber())
        .collect(Collectors.toList()));
    assertEquals(2, daemon.only(AbortTaskRequest.class).getAttempt().getAttemptNumber());
    assertEquals(3, daemon.only(OpenFileRequest.class).getAttempt().getAttemptNumber());
  }

  private static TaskAttemptID subtask(int number) {
    return TaskAttemptID.forName("attempt__0000_r_00000" + number + "_0");
  }

  private void runNewApiSubtask(int number) throws IOException {
    runNewApiSubtask(new Configuration(conf), number);
  }

  private void runNewApiSubtask(Configuration own, int number) throws IOException {
    own.set(MRJobConfig.TASK_ATTEMPT_ID, subtask(number).toString());
    TaskAttemptContext context = new TaskAttemptContextImpl(own, subtask(number));
    BridgeOutputCommitter committer = committer(context);
    committer.setupJob(new JobContextImpl(own, new JobID()));
    Path file = new Path(committer.getWorkPath(), "tmp-r-0000" + number);
    file.getFileSystem(own).create(file, false).close();
    close(committer, context);
  }

  private void runOldApiSubtask(int number) throws IOException {
    JobConf own = new JobConf(conf);
    own.setOutputCommitter(io.commitbridge.mapred.BridgeOutputCommitter.class);
    own.set(MRJobConfig.TASK_ATTEMPT_ID, subtask(number).toString());
    FileOutputFormat.setOutputPath(own, DESTINATION);
    OutputCommitter committer = own.getOutputCommitter();
    committer.setupJob(new org.apache.hadoop.mapred.JobContextImpl(own, new JobID()));
    Path file = FileOutputFormat.getTaskOutputPath(own, Integer.toString(number));
    file.getFileSystem(own).create(file, false).close();
    close(committer, new org.apache.hadoop.mapred.TaskAttemptContextImpl(
        own, org.apache.hadoop.mapred.TaskAttemptID.downgrade(subtask(number))));
  }

  private static void close(OutputCommitter committer, TaskAttemptContext context)
      throws IOException {
    if (committer.needsTaskCommit(context)) {
      committer.commitTask(context);
    }
  }
}

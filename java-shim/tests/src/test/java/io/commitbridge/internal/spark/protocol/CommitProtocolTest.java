package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.AbortScope;
import io.commitbridge.proto.v1.AbortTaskRequest;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.CommitJobWithPendingsetsRequest;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupTaskRequest;
import io.commitbridge.proto.v1.TaskAttemptRef;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.FakeDaemon;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.DataInputBuffer;
import org.apache.hadoop.io.WritableUtils;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.task.JobContextImpl;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.mapred.SparkHadoopMapRedUtil;
import org.junit.jupiter.api.Test;
import scala.Option;

/** Jobs and tasks by Spark's commit protocol. */
class CommitProtocolTest extends ProtocolFixture {
  @Test
  void jobIsCommittedWithExactlyTheAttemptsOfTheMessages() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    List<TaskCommitMessage> commits = new ArrayList<>();
    for (int attempt : new int[] {4, 9}) {
      TaskAttemptContext context = task(3, attempt);
      BridgeCommitProtocol task = setUpTask(driver, context);
      String file = task.newTaskTempFile(context, Option.apply("p=a%20b"), SPEC);
      assertEquals("commitbridge", new Path(file).toUri().getScheme());
      assertEquals("part-00003-" + WRITE + "-c000.snappy.parquet", new Path(file).getName());
      assertEquals(file,
          task.newTaskTempFile(context, Option.apply("p=a%20b"), "-c000.snappy.parquet"));
      write(file, bytes(1000 + attempt));
      FileSystem fs = new Path(file).getFileSystem(conf);
      assertTrue(fs.exists(new Path(file)));
      assertEquals(1000 + attempt, fs.getFileStatus(new Path(file)).getLen());
      commits.add(task.commitTask(context));
    }
    assertEquals(Arrays.asList("7 3", "7 3"), SparkHadoopMapRedUtil.ASKED);
    driver.onTaskCommit(commits.get(0));
    // The second attempt committed too, but Spark counts the first.
    driver.commitJob(job(), messages(commits.get(0)));

    SetupJobRequest setup = daemon.only(SetupJobRequest.class);
    assertEquals(Collections.singletonList(WRITE), setup.getJob().getTokensList());
    assertEquals(ConflictMode.CONFLICT_MODE_APPEND, setup.getOptions().getConflictMode());
    assertTrue(setup.getOptions().getAllowOtherLocations());
    for (SetupTaskRequest task : daemon.calls(SetupTaskRequest.class)) {
      assertEquals(Collections.singletonList(WRITE), task.getJob().getTokensList());
    }
    assertEquals("s3a://bucket/table/p=a%20b/part-00003-" + WRITE + "-c000.snappy.parquet",
        daemon.calls(OpenFileRequest.class).get(0).getUri());
    CommitJobRequest commit = daemon.only(CommitJobRequest.class);
    assertEquals(setup.getJob(), commit.getJob());
    assertEquals(Collections.singletonList(TaskAttemptRef.newBuilder().setTask("m-000003")
        .setAttemptNumber(4).setAttemptId("attempt_20260101_0007_m_000003_4").build()),
        commit.getExactWinners().getAttemptsList());
    assertEquals(2, daemon.calls(CommitTaskRequest.class).stream()
        .filter(message -> message.getHeader().getWinnersAreNamed()).count());
  }

  @Test
  void fileSystemIsFoundWithAConfigurationThatDoesNotNameIt() throws Exception {
    // As in a JVM that got the jar after Hadoop had looked for services.
    Configuration early = new Configuration(conf);
    early.set("fs.commitbridge.impl", "no.such.FileSystem");
    // Settings of this test's own, or another one's FileSystem is in the cache.
    conf.set(ConfKeys.RPC_TIMEOUT, "10001ms");
    BridgeCommitProtocol driver = setUpJob();
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(driver, context);
    Path file = new Path(task.newTaskTempFile(context, Option.empty(), SPEC));
    assertEquals("commitbridge", file.getFileSystem(early).getScheme());
    task.abortTask(context);
  }

  @Test
  void deniedTaskIsAbortedAndCommitsNothing() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(driver, context);
    write(task.newTaskTempFile(context, Option.empty(), SPEC), bytes(10));
    store.awaitPuts(1);
    SparkHadoopMapRedUtil.isAllowed = false;
    assertThrows(IllegalStateException.class, () -> task.commitTask(context));
    assertEquals(0, daemon.calls(CommitTaskRequest.class).size());
    // As Spark's writer does after any error.
    task.abortTask(context);
    assertEquals(2, daemon.calls(AbortTaskRequest.class).size());
    assertEquals(1, daemon.calls(AbortTaskRequest.class).get(0).getFilesCount());
    assertEquals(0, daemon.calls(AbortTaskRequest.class).get(1).getFilesCount());
  }

  @Test
  void taskWhoseBytesAreRefusedDoesNotTakeTheRightToCommit() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    BridgeCommitProtocol task = sent(driver);
    TaskAttemptContext context = task(0, 0);
    store.statuses.add(400);
    task.setupTask(context);
    write(task.newTaskTempFile(context, Option.empty(), SPEC), bytes(10));
    assertThrows(IOException.class, () -> task.commitTask(context));
    assertEquals(Collections.emptyList(), SparkHadoopMapRedUtil.ASKED);
    task.abortTask(context);
  }

  @Test
  void failedCommitTaskIsAnIoExceptionAndAbortsTwice() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(driver, context);
    write(task.newTaskTempFile(context, Option.empty(), SPEC), bytes(10));
    daemon.failNext("CommitTask", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    assertThrows(IOException.class, () -> task.commitTask(context));
    task.abortTask(context);
    assertEquals(2, daemon.calls(AbortTaskRequest.class).size());
    driver.abortJob(job());
    driver.abortJob(job());
    assertEquals(2, daemon.calls(AbortJobRequest.class).size());
    assertEquals(AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS,
        daemon.calls(AbortJobRequest.class).get(0).getScope());
  }

  @Test
  void abortsDontHideTheFirstError() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    BridgeCommitProtocol task = setUpTask(driver, task(0, 0));
    daemon.failNext("AbortTask", Status.Code.PERMISSION_DENIED, "FORGED_HANDLE", 0);
    task.abortTask(task(0, 0));
    daemon.failNext("AbortJob", Status.Code.FAILED_PRECONDITION, "OVERWROTE_OBJECTS", 0);
    Thread.currentThread().interrupt();
    driver.abortJob(job());
    assertTrue(Thread.interrupted());
    assertEquals(1, daemon.calls(AbortJobRequest.class).size());
  }

  @Test
  void refusedSetupLeavesTheOtherJobAlone() throws Exception {
    BridgeCommitProtocol driver = protocol(false);
    conf.set(ConfKeys.JOB_TOKEN, "nightly");
    daemon.failNext("SetupJob", Status.Code.ALREADY_EXISTS, "JOB_EXISTS", 0);
    assertThrows(IOException.class, () -> driver.setupJob(job()));
    driver.abortJob(job());
    assertEquals(AbortScope.ABORT_SCOPE_EARLIER_ATTEMPTS,
        daemon.only(AbortJobRequest.class).getScope());
  }

  @Test
  void givenTokenReachesTheTasks() throws Exception {
    conf.set(ConfKeys.JOB_TOKEN, "nightly");
    BridgeCommitProtocol driver = setUpJob();
    // With a plain Configuration it isn't in the tasks'.
    conf.unset(ConfKeys.JOB_TOKEN);
    BridgeCommitProtocol task = setUpTask(driver, task(0, 0));
    assertEquals(Collections.singletonList("nightly"),
        daemon.only(SetupTaskRequest.class).getJob().getTokensList());
    task.abortTask(task(0, 0));
  }

  @Test
  void tasksGetAllValuesButNoSourcesOfDefaults() throws Exception {
    conf.addResource("core-default.xml");
    conf.set("io.file.buffer.size", "8192", "the cluster's own file");
    Configuration session = new Configuration(conf);
    protocol(false).setupJob(job());

    byte[] sent = WritableUtils.toByteArray(conf);
    DataInputBuffer in = new DataInputBuffer();
    in.reset(sent, sent.length);
    Configuration ofTask = new Configuration(false);
    ofTask.readFields(in);
    session.forEach(entry -> assertEquals(entry.getValue(), ofTask.getRaw(entry.getKey())));
    assertArrayEquals(new String[] {"the cluster's own file"},
        ofTask.getPropertySources("io.file.buffer.size"));
    assertArrayEquals(new String[] {"programmatically"}, ofTask.getPropertySources("fs.trash.interval"));
    assertArrayEquals(new String[] {"core-default.xml"}, session.getPropertySources("fs.trash.interval"));
  }

  @Test
  void commitMessageIsPlainBytes() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    BridgeCommitProtocol task = setUpTask(driver, task(5, 1));
    Object payload = task.commitTask(task(5, 1)).obj();
    assertEquals(byte[].class, payload.getClass());
    assertEquals(DaemonCommitter.attempt(task(5, 1)), TaskMessage.parse((byte[]) payload).attempt);
  }

  @Test
  void moreWinnersThanFitAMessageAreSentInBatches() throws Exception {
    daemon.maxMessageBytes = 5_000;
    BridgeCommitProtocol driver = setUpJob();
    TaskCommitMessage[] all = new TaskCommitMessage[450];
    for (int i = 0; i < all.length; i++) {
      all[i] = messageOf(task(i, 0));
    }
    driver.commitJob(job(), messages(all));
    assertEquals(0, daemon.calls(CommitJobRequest.class).size());
    List<CommitJobWithPendingsetsRequest> sent =
        daemon.calls(CommitJobWithPendingsetsRequest.class);
    assertArrayEquals(new int[] {200, 200, 50, 0},
        sent.stream().mapToInt(message -> message.getBatch().getAttemptsCount()).toArray());
    assertTrue(sent.get(3).getHeader().getNamesAttempts());
    assertEquals(450, sent.get(3).getHeader().getPendingsetCount());
  }

  @Test
  void missingEndpointsFailTheStart() {
    conf.unset(ConfKeys.ENDPOINTS);
    String text = assertThrows(
        CommitbridgeException.class, () -> protocol(false).setupJob(job())).getMessage();
    assertTrue(text.contains(ConfKeys.ENDPOINTS) && text.contains("spark.hadoop."), text);
    conf.set(ConfKeys.ENDPOINTS, daemon.endpoint());
  }

  @Test
  void twentyJobsInThreadsStayApart() throws Exception {
    ExecutorService pool = Executors.newFixedThreadPool(20);
    List<Future<?>> all = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      int number = i;
      all.add(pool.submit(() -> {
        runJob(number, "s3a://bucket/" + (number % 2 == 0 ? "one" : "many-" + number));
        return null;
      }));
    }
    for (Future<?> each : all) {
      each.get();
    }
    pool.shutdown();
    assertEquals(20, daemon.calls(CommitJobRequest.class).size());
    for (CommitJobRequest commit : daemon.calls(CommitJobRequest.class)) {
      assertEquals(3, commit.getExactWinners().getAttemptsCount());
    }
    for (OpenFileRequest open : daemon.calls(OpenFileRequest.class)) {
      String token = open.getJob().getTokens(0);
      for (String uri : FakeDaemon.urisOf(open)) {
        assertTrue(uri.contains("-" + token + "-"), uri + " of " + token);
        assertTrue(uri.startsWith(open.getJob().getDestination()));
      }
    }
  }

  private void runJob(int number, String destination) throws Exception {
    JobConf mine = new JobConf(conf);
    JobContext job = new JobContextImpl(mine, null);
    BridgeCommitProtocol driver =
        new BridgeCommitProtocol("write" + number, destination, number % 4 == 0);
    driver.setupJob(job);
    List<TaskCommitMessage> commits = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      // The same attempt ids in every job.
      TaskAttemptContext context = new TaskAttemptContextImpl(mine, attemptId(i, 0));
      BridgeCommitProtocol task = setUpTask(driver, context);
      write(task.newTaskTempFile(context, Option.apply("p=" + i), SPEC), bytes(100 + number));
      commits.add(task.commitTask(context));
    }
    driver.commitJob(job, messages(commits.toArray(new TaskCommitMessage[0])));
  }
}

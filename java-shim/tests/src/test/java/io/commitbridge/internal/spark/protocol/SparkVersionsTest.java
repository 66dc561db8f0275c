package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.internal.io.HadoopMapReduceCommitProtocol;
import org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol;
import org.junit.jupiter.api.Test;
import scala.Option;

/** What differs between Sparks and Scalas, and what Spark's own protocol does. */
class SparkVersionsTest extends ProtocolFixture {
  @Test
  void hasTheMethodsOfBothScalasAndOfEverySpark() throws Exception {
    Class<?> type = BridgeCommitProtocol.class;
    for (Class<?> seq : Arrays.asList(
        scala.collection.Seq.class, scala.collection.immutable.Seq.class)) {
      assertEquals(void.class, type.getDeclaredMethod("commitJob", JobContext.class, seq)
          .getReturnType());
    }
    for (Class<?> name : Arrays.asList(String.class, FileNameSpec.class)) {
      assertEquals(String.class, type.getDeclaredMethod("newTaskTempFile",
          TaskAttemptContext.class, Option.class, name).getReturnType());
      assertEquals(String.class, type.getDeclaredMethod("newTaskTempFileAbsPath",
          TaskAttemptContext.class, String.class, name).getReturnType());
    }
    type.getDeclaredConstructor(String.class, String.class, boolean.class);
    type.getDeclaredConstructor(String.class, String.class);
    Set<String> own = new HashSet<>();
    for (Method method : type.getDeclaredMethods()) {
      own.add(method.getName());
    }
    for (Method method : FileCommitProtocol.class.getDeclaredMethods()) {
      String name = method.getName();
      boolean isSparks = Arrays.stream(method.getParameterTypes()).anyMatch(parameter ->
          parameter.getName().startsWith("org.apache.hadoop"));
      assertTrue(!isSparks || own.contains(name), name);
    }
  }

  @Test
  void filesAreCalledAsSparksOwn() throws Exception {
    BridgeCommitProtocol protocol = protocol(false);
    conf.set("mapreduce.output.basename", "other");
    Method sparks = HadoopMapReduceCommitProtocol.class.getDeclaredMethod(
        "getFilename", TaskAttemptContext.class, FileNameSpec.class);
    for (int number : new int[] {0, 12, 123456}) {
      for (FileNameSpec spec : Arrays.asList(SPEC, new FileNameSpec("pre-", ".gz.csv"))) {
        TaskAttemptContext context = task(number, 0);
        assertEquals(
            sparks.invoke(new HadoopMapReduceCommitProtocol(WRITE, "/t", false), context, spec),
            new Path(protocol.newTaskTempFile(context, Option.empty(), spec)).getName());
      }
    }
  }

  @Test
  void setupJobSetsTheIdsThatSparksOwnSets() throws Exception {
    protocol(false).setupJob(job());
    assertTrue(conf.get("mapreduce.job.id").matches("job_\\d{14}\\d+_0000"));
    assertTrue(conf.get("mapreduce.task.id").matches("task_\\d+_0000_m_000000"));
    assertTrue(conf.get("mapreduce.task.attempt.id").matches("attempt_\\d+_0000_m_000000_0"));
    assertTrue(conf.getBoolean("mapreduce.task.ismap", false));
    assertEquals(0, conf.getInt("mapreduce.task.partition", -1));
  }

  @Test
  void otherSchemesGoWhollyToSparksOwn() throws Exception {
    conf.unset(ConfKeys.ENDPOINTS);
    SQLHadoopMapReduceCommitProtocol.CALLS.clear();
    BridgeCommitProtocol driver = new BridgeCommitProtocol(WRITE, "hdfs://n/t", true);
    assertTrue(driver.deleteWithJob(new NoFileSystem(conf), new Path("/t/old"), true));
    driver.setupJob(job());
    BridgeCommitProtocol task = sent(driver);
    TaskAttemptContext context = task(0, 0);
    task.setupTask(context);
    task.newTaskTempFile(context, Option.apply("p=1"), SPEC);
    task.newTaskTempFile(context, Option.apply("p=1"), ".csv");
    task.newTaskTempFileAbsPath(context, "/x", SPEC);
    task.newTaskTempFileAbsPath(context, "/x", ".csv");
    TaskCommitMessage commit = task.commitTask(context);
    task.abortTask(context);
    driver.onTaskCommit(commit);
    driver.commitJob(job(), messages(commit));
    driver.abortJob(job());
    List<String> expected = new ArrayList<>();
    for (String call : Arrays.asList("deleteWithJob /t/old", "setupJob", "setupTask",
        "newTaskTempFile p=1 " + SPEC, "newTaskTempFile p=1 .csv",
        "newTaskTempFileAbsPath /x " + SPEC, "newTaskTempFileAbsPath /x .csv", "commitTask",
        "abortTask", "onTaskCommit commitTask", "commitJob 1", "abortJob")) {
      expected.add(call + " " + WRITE + " hdfs://n/t true");
    }
    assertEquals(expected, SQLHadoopMapReduceCommitProtocol.CALLS);
    assertEquals(0, daemon.calls.size());
    conf.set(ConfKeys.ENDPOINTS, daemon.endpoint());
  }

  /** Scala 2.13's form exists only there, where the suite with real Sparks calls it. */
  @Test
  void bothFormsOfCommitJobDoTheSame() throws Exception {
    BridgeCommitProtocol driver = protocol(false);
    driver.setupJob(job());
    driver.commitJob(job(), (scala.collection.immutable.Seq<TaskCommitMessage>)
        messages(messageOf(task(1, 0)))
            .toList());
    assertEquals("m-000001",
        daemon.only(CommitJobRequest.class).getExactWinners().getAttempts(0).getTask());
  }
}

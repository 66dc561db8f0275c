package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.junit.jupiter.api.Test;
import scala.Option;

/** What a commit replaces, and files that lie elsewhere than the table. */
class OverwriteTest extends ProtocolFixture {
  @Test
  void overwrittenPathsAreDeletedByTheCommit() throws Exception {
    BridgeCommitProtocol driver = protocol(false);
    FileSystem fs = new NoFileSystem(conf);
    assertTrue(driver.deleteWithJob(fs, new Path(DESTINATION, "p=1"), true));
    assertTrue(driver.deleteWithJob(fs, new Path("s3a://other/custom/p=1/q=2"), true));
    assertTrue(driver.deleteWithJob(fs, new Path(DESTINATION, "p=1/q=3"), true));
    assertEquals(0, daemon.calls.size());
    conf.set(ConfKeys.CONFLICT_MODE, "fail");
    driver.setupJob(job());
    JobOptions options = daemon.only(SetupJobRequest.class).getOptions();
    assertEquals(ConflictMode.CONFLICT_MODE_REPLACE, options.getConflictMode());
    assertEquals(ConflictScope.CONFLICT_SCOPE_PATHS, options.getConflictScope());
    assertEquals(Arrays.asList("s3a://bucket/table/p=1", "s3a://other/custom/p=1/q=2"),
        options.getConflictPathsList());
    assertThrows(CommitbridgeException.class,
        () -> driver.deleteWithJob(fs, new Path(DESTINATION, "p=2"), true));
    driver.commitJob(job(), messages());
    assertTrue(daemon.only(CommitJobRequest.class).hasExactWinners());
  }

  @Test
  void overwrittenPathElsewhereIsRefused() {
    BridgeCommitProtocol driver = protocol(false);
    driver.deleteWithJob(new NoFileSystem(conf), new Path("hdfs://n/custom/p=1"), true);
    String text = assertThrows(
        CommitbridgeException.class, () -> driver.setupJob(job())).getMessage();
    assertTrue(text.contains("hdfs://n/custom/p=1") && text.contains(ConfKeys.SCHEMES), text);
    assertEquals(0, daemon.calls.size());
  }

  @Test
  void dynamicOverwriteReplacesThePartitionsWritten() throws Exception {
    conf.set("mapreduce.output.fileoutputformat.outputdir",
        DESTINATION + "/.spark-staging-" + WRITE);
    BridgeCommitProtocol driver = protocol(true);
    driver.setupJob(job());
    JobOptions options = daemon.only(SetupJobRequest.class).getOptions();
    assertEquals(ConflictMode.CONFLICT_MODE_REPLACE, options.getConflictMode());
    assertEquals(ConflictScope.CONFLICT_SCOPE_PARTITIONS, options.getConflictScope());
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(driver, context);
    write(task.newTaskTempFile(context, Option.apply("p=1"), SPEC), bytes(10));
    driver.commitJob(job(), messages(task.commitTask(context)));
    assertEquals("s3a://bucket/table/p=1/part-00000-" + WRITE + "-c000.snappy.parquet",
        daemon.only(OpenFileRequest.class).getUri());
    assertEquals("s3a://bucket/table",
        daemon.only(CommitJobRequest.class).getJob().getDestination());
  }

  @Test
  void absoluteLocationsGoStraightToTheirKeys() throws Exception {
    BridgeCommitProtocol driver = setUpJob();
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(driver, context);
    String name = "part-00000-" + WRITE + "-c000.snappy.parquet";
    String first = task.newTaskTempFileAbsPath(context, "s3a://other/a b/p=%41", SPEC);
    String second = task.newTaskTempFileAbsPath(context, "s3a://other", "-c000.snappy.parquet");
    String inside = task.newTaskTempFile(context, Option.apply("p=2"), SPEC);
    write(first, bytes(11));
    write(second, bytes(12));
    write(inside, bytes(13));
    FileSystem fs = fileSystem(new Path(first));
    assertEquals(11, fs.getFileStatus(new Path(first)).getLen());
    assertEquals(12, fs.getFileStatus(new Path(second)).getLen());
    assertEquals(1, fs.listStatus(new Path(first).getParent()).length);
    Path work = new Path(inside).getParent().getParent();
    assertEquals(1, fs.listStatus(work).length, "only what is at the destination");
    // Each in its own directory, whatever the others are called.
    assertTrue(fs.delete(new Path(second), false));
    write(second, bytes(12));
    driver.commitJob(job(), messages(task.commitTask(context)));
    Set<String> uris = new HashSet<>();
    for (CommitTaskRequest part : daemon.calls(CommitTaskRequest.class)) {
      part.getFiles().getFilesList().forEach(file -> uris.add(file.getPending().getUri()));
    }
    assertEquals(new HashSet<>(Arrays.asList("s3a://other/a b/p=%41/" + name, "s3a://other/" + name,
        "s3a://bucket/table/p=2/" + name)), uris);
    for (OpenFileRequest open : daemon.calls(OpenFileRequest.class)) {
      assertEquals("s3a://bucket/table", open.getJob().getDestination());
    }
    String text = assertThrows(CommitbridgeException.class,
        () -> task.newTaskTempFileAbsPath(context, "hdfs://n/x", SPEC)).getMessage();
    assertTrue(text.contains("hdfs://n/x"), text);
  }
}

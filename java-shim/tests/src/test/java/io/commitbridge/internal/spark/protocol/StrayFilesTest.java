package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.LocalStoreFileSystem;
import java.io.File;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** A format writes to the work path of a committer that nobody calls. */
class StrayFilesTest extends ProtocolFixture {
  private static final String FACTORY = "mapreduce.outputcommitter.factory.";
  private static final String[][] KEYS = {
      {FACTORY + "scheme.s3a", "io.commitbridge.BridgeCommitterFactory"},
      {FACTORY + "class", "io.commitbridge.BridgeCommitterFactory"},
      {ConfKeys.JOB_TOKEN, "nightly"},
      {ConfKeys.WRAP_FILE_SYSTEM, "false"}};

  @TempDir
  File folder;
  private int tasks;

  private interface Check {
    void run(TaskAttemptContext context, Callable<Path> workPath) throws Exception;
  }

  /** Hadoop would start a chmod process for each file and directory. */
  public static final class Store extends LocalStoreFileSystem {
    @Override
    public void setPermission(Path path, FsPermission permission) {}
  }

  @BeforeEach
  void tasksReachTheStore() {
    LocalStoreFileSystem.folder = folder;
    conf.set("fs.s3a.impl", Store.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    conf.set(FileOutputFormat.OUTDIR, DESTINATION.toString());
  }

  /** Runs a check for each combination of the keys, with each way to get a work path. */
  private void forEachSetup(Check check) throws Exception {
    Configuration base = conf;
    for (int bits = 0; bits < 1 << KEYS.length; bits++) {
      for (String source : new String[] {"factory", "class", "old API"}) {
        conf = new JobConf(base);
        for (int key = 0; key < KEYS.length; key++) {
          if ((bits >> key) % 2 == 1) {
            conf.set(KEYS[key][0], KEYS[key][1]);
          }
        }
        daemon.calls.clear();
        TaskAttemptContext context = task(tasks++, 0);
        check.run(context, () -> workPath(source, context));
        assertFalse(new File(folder, "table/_temporary").exists(), source + " " + bits);
      }
    }
  }

  private Path workPath(String source, TaskAttemptContext context) throws IOException {
    switch (source) {
      case "factory":
        return new TextOutputFormat<>().getDefaultWorkFile(context, "").getParent();
      case "class":
        return committer(context).getWorkPath();
      default:
        return new io.commitbridge.mapred.BridgeOutputCommitter().getTaskAttemptPath(
            new org.apache.hadoop.mapred.TaskAttemptContextImpl((JobConf) conf,
                org.apache.hadoop.mapred.TaskAttemptID.downgrade(context.getTaskAttemptID())));
    }
  }

  private long committedFiles() {
    return daemon.calls(CommitTaskRequest.class).stream()
        .mapToLong(message -> message.getHeader().getFileCount()).sum();
  }

  @Test
  void commitProtocolPublishesTheFile() throws Exception {
    forEachSetup((context, workPath) -> {
      BridgeCommitProtocol task = setUpTask(setUpJob(), context);
      write(task.newTaskTempFile(context, Option.empty(), SPEC), bytes(1));
      write(workPath.call(), "side", bytes(2));
      task.commitTask(context);
      assertEquals(2, committedFiles());
    });
  }

  @Test
  void committerClassPublishesTheFile() throws Exception {
    forEachSetup((context, workPath) -> {
      BridgeOutputCommitter task = committer(context);
      task.setupTask(context);
      write(task.getWorkPath(), "main", bytes(1));
      write(workPath.call(), "side", bytes(2));
      task.commitTask(context);
      assertEquals(2, committedFiles());
    });
  }

  @Test
  void streamFailsTheTask() throws Exception {
    forEachSetup((context, workPath) -> {
      StreamingBatch task = StreamingBatch.setUp(job(), uuid, DESTINATION.toString(), "0");
      task.setupTask(context);
      write(workPath.call(), "side", bytes(2));
      assertThrows(CommitbridgeException.class, () -> task.commitTask(context));
      task.abortTask(context);
    });
  }

  @Test
  void formatWithItsOwnFileOutputCommitterIsPublished() throws Exception {
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(setUpJob(), context);
    task.newTaskTempFile(context, Option.empty(), SPEC);
    write(FileOutputCommitter.getTaskAttemptPath(context, DESTINATION), "main", bytes(2));
    task.commitTask(context);
    assertArrayEquals(bytes(2), store.bytes(daemon.uploadOf(DESTINATION + "/main")));
  }

  @Test
  void sideFileOfACustomFormatIsFoundAlthoughTheConnectorCountsNoWrites() throws Exception {
    conf.setBoolean("commitbridge.internal.custom-format", true);
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(setUpJob(), context);
    write(task.newTaskTempFile(context, Option.empty(), SPEC), bytes(1));
    write(FileOutputCommitter.getTaskAttemptPath(context, DESTINATION), "side", bytes(2));
    task.commitTask(context);
    assertEquals(2, committedFiles());
  }

  @Test
  void anotherDirectoryKeepsItsConfiguredFactory() throws Exception {
    conf.set(KEYS[0][0], KEYS[0][1]);
    setUpTask(setUpJob(), task(0, 0));
    assertEquals(BridgeOutputCommitter.class, PathOutputCommitterFactory
        .createCommitter(new Path("s3a://bucket/other"), task(0, 0)).getClass());
  }
}

package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.Fixture;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.UnsupportedFileSystemException;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.mapred.SparkHadoopMapRedUtil;
import org.junit.jupiter.api.BeforeEach;
import scala.collection.mutable.ArrayBuffer;

/** Calls Spark's commit protocol as Spark does; s3a has no FileSystem class here. */
abstract class ProtocolFixture extends Fixture {
  static final String WRITE = "2dd664f9-d2c4-4ffe-878f-c6c70c1fb0cb";
  static final FileNameSpec SPEC = new FileNameSpec("", "-c000.snappy.parquet");

  @BeforeEach
  void likeSparkSql() {
    SparkHadoopMapRedUtil.ASKED.clear();
    SparkHadoopMapRedUtil.isAllowed = true;
    assertThrows(UnsupportedFileSystemException.class, () -> DESTINATION.getFileSystem(conf));
  }

  static BridgeCommitProtocol protocol(boolean dynamic) {
    return new BridgeCommitProtocol(WRITE, DESTINATION.toString(), dynamic);
  }

  BridgeCommitProtocol setUpJob() {
    BridgeCommitProtocol driver = protocol(false);
    driver.setupJob(job());
    return driver;
  }

  static BridgeCommitProtocol setUpTask(BridgeCommitProtocol driver, TaskAttemptContext context)
      throws Exception {
    BridgeCommitProtocol task = sent(driver);
    task.setupTask(context);
    return task;
  }

  /** What a task has: the protocol comes serialised. */
  static BridgeCommitProtocol sent(BridgeCommitProtocol protocol) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(protocol);
    }
    return (BridgeCommitProtocol) new ObjectInputStream(
        new ByteArrayInputStream(bytes.toByteArray())).readObject();
  }

  void write(String path, byte[] bytes) throws IOException {
    Path file = new Path(path);
    write(file.getParent(), file.getName(), bytes);
  }

  /** The message of an attempt whose record is in the store. */
  static TaskCommitMessage messageOf(TaskAttemptContext context) {
    return new TaskCommitMessage(
        new TaskMessage(DaemonCommitter.attempt(context), new byte[0]).toBytes());
  }

  static scala.collection.Seq<TaskCommitMessage> messages(TaskCommitMessage... all) {
    ArrayBuffer<TaskCommitMessage> buffer = new ArrayBuffer<>();
    for (TaskCommitMessage each : all) {
      buffer.$plus$eq(each);
    }
    return buffer;
  }

  /** Only its configuration is asked for. */
  static final class NoFileSystem extends org.apache.hadoop.fs.RawLocalFileSystem {
    NoFileSystem(Configuration conf) {
      setConf(conf);
    }

    @Override
    public boolean delete(Path path, boolean recursive) {
      throw new AssertionError("deleted " + path);
    }
  }
}

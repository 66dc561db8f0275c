package io.commitbridge.spark;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.Route;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.protocol.StreamingBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.sql.execution.streaming.ManifestFileCommitProtocol;
import scala.Option;

/**
 * The commit protocol for {@code spark.sql.streaming.commitProtocolClass}: what Structured
 * Streaming's file sink writes, batch by batch. {@link BridgeSessionCheck} sets it where DataFrame
 * writes go through Commitbridge.
 *
 * <p>The daemon publishes a batch's files, then Spark's own protocol puts their names into the
 * sink's log ({@code _spark_metadata}), by which Spark reads the sink. As with Spark's own
 * protocol, files that the log does not list are kept.
 *
 * <p>Destinations whose scheme isn't in {@link ConfKeys#SCHEMES} are written as by Spark's own
 * protocol alone.
 */
public class BridgeStreamingCommitProtocol extends ManifestFileCommitProtocol {
  private static final long serialVersionUID = 1L;

  private final String batchId;
  private final String path;
  /** Null where Spark's own protocol does all. Made on the driver; tasks get it with this object. */
  private StreamingBatch batch;

  /**
   * Makes the protocol of one batch. Nothing is sent.
   *
   * @param batchId the batch's number
   * @param path the destination
   */
  public BridgeStreamingCommitProtocol(String batchId, String path) {
    super(batchId, path);
    this.batchId = batchId;
    this.path = path;
  }

  @Override
  public void setupJob(JobContext context) {
    super.setupJob(context);
    if (Destination.isBridged(path, context.getConfiguration())) {
      batch = Undeclared.call(
          () -> StreamingBatch.setUp(context, StreamingBatch.queryId(), path, batchId));
    } else {
      Undeclared.run(() -> Route.checkUnbridged(new Path(path), context.getConfiguration()));
    }
  }

  /**
   * Publishes the attempts that the messages name, and puts their files into the log; the form of
   * Scala 2.12.
   *
   * @param context the job's
   * @param commits what commitTask returned for each task
   */
  @Override
  public void commitJob(JobContext context, scala.collection.Seq<TaskCommitMessage> commits) {
    commitJob(context, scala.collection.Seq.class, commits);
  }

  /**
   * Publishes the attempts that the messages name, and puts their files into the log; the form of
   * Scala 2.13.
   *
   * @param context the job's
   * @param commits what commitTask returned for each task
   */
  public void commitJob(
      JobContext context, scala.collection.immutable.Seq<TaskCommitMessage> commits) {
    commitJob(context, scala.collection.immutable.Seq.class, commits);
  }

  private void commitJob(
      JobContext context, Class<?> form, scala.collection.Seq<TaskCommitMessage> commits) {
    if (batch == null) {
      commitBySpark(context, form, commits);
      return;
    }
    Undeclared.run(() -> batch.commitJob(context, commits.iterator(),
        files -> commitBySpark(context, form, StreamingBatch.messages(files))));
  }

  /** By a handle: Spark's own protocol has only the form of the Scala that it runs on. */
  private void commitBySpark(JobContext context, Class<?> form, Object commits) {
    try {
      MethodHandles.lookup().findSpecial(ManifestFileCommitProtocol.class, "commitJob",
          MethodType.methodType(void.class, JobContext.class, form),
          BridgeStreamingCommitProtocol.class).invoke(this, context, commits);
    } catch (Throwable e) {
      throw Undeclared.raise(e);
    }
  }

  @Override
  public void abortJob(JobContext context) {
    if (batch == null) {
      super.abortJob(context);
    } else {
      batch.abortJob(context);
    }
  }

  @Override
  public void setupTask(TaskAttemptContext context) {
    if (batch == null) {
      super.setupTask(context);
    } else {
      batch.setupTask(context);
    }
  }

  /**
   * Says where the attempt writes a file; the form that Spark 3.5 and 4.0 call.
   *
   * @param context the attempt's
   * @param dir the partition below the destination
   * @param ext the end of the file's name
   * @return for the daemon a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFile(TaskAttemptContext context, Option<String> dir, String ext) {
    return batch == null ? super.newTaskTempFile(context, dir, ext)
        : batch.newTaskTempFile(context, dir, new FileNameSpec("", ext));
  }

  /**
   * Says where the attempt writes a file; the form that Spark calls since 4.1.
   *
   * @param context the attempt's
   * @param dir the partition below the destination
   * @param spec begin and end of the file's name
   * @return for the daemon a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFile(
      TaskAttemptContext context, Option<String> dir, FileNameSpec spec) {
    return batch == null ? super.newTaskTempFile(context, dir, spec)
        : batch.newTaskTempFile(context, dir, spec);
  }

  @Override
  public TaskCommitMessage commitTask(TaskAttemptContext context) {
    return batch == null
        ? super.commitTask(context) : Undeclared.call(() -> batch.commitTask(context));
  }

  @Override
  public void abortTask(TaskAttemptContext context) {
    if (batch == null) {
      super.abortTask(context);
    } else {
      batch.abortTask(context);
    }
  }

  /** Spark's own remembers the files, to delete them where the job fails; the daemon does that. */
  @Override
  public void onTaskCommit(TaskCommitMessage message) {
    if (batch == null) {
      super.onTaskCommit(message);
    }
  }

  @Override
  public String toString() {
    return "BridgeStreamingCommitProtocol{" + path + "}";
  }
}

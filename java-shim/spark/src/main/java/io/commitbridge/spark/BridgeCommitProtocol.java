package io.commitbridge.spark;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.spark.backfills.NamedPartitions;
import io.commitbridge.internal.spark.buckets.AnyBucketFileSystem;
import io.commitbridge.internal.spark.hive.HiveProtocol;
import io.commitbridge.internal.spark.hive.HiveStaging;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.keys.OwnDeletions;
import io.commitbridge.internal.spark.modes.SaveModes;
import io.commitbridge.internal.spark.options.TableOptions;
import io.commitbridge.internal.spark.protocol.DaemonProtocol;
import io.commitbridge.internal.spark.protocol.Deletions;
import io.commitbridge.internal.spark.protocol.OtherProtocols;
import io.commitbridge.internal.spark.rewrites.ReadRecorder;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.PendingTable;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.io.Serializable;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import scala.Option;

/**
 * The commit protocol for {@code spark.sql.sources.commitProtocolClass}: every DataFrame and SQL
 * write of Spark, whatever its format. Every call goes to the Commitbridge daemon that
 * {@link ConfKeys#ENDPOINTS} names.
 *
 * <p>What Spark's own protocol does by renames, and deletes before the first task, happens here in
 * the one commit: overwriting a table, partitions of it (static or dynamic), or the job's own
 * input, and writing partitions that have a location of their own. Old data goes only after the new
 * is published; a job that fails leaves it as it was. Exactly the task attempts that Spark counts
 * are published. Executors need neither credentials nor the FileSystem class of the store.
 *
 * <p>Destinations whose scheme isn't in {@link ConfKeys#SCHEMES} go to a protocol of Spark's, see
 * {@link ConfKeys#SPARK_OTHER_PROTOCOL}, so that the class can be set for a whole cluster.
 *
 * <p>One class for Scala 2.12 and 2.13 and for Spark 3.5 and 4: methods whose signature differs
 * between them are there in each form.
 */
public class BridgeCommitProtocol extends FileCommitProtocol implements Serializable {
  private static final long serialVersionUID = 2L;

  private final String jobId;
  private final String path;
  private final boolean dynamicPartitionOverwrite;
  /** Does the work. Chosen by the first call on the driver; tasks get it with this object. */
  private FileCommitProtocol protocol;
  private final transient Deletions deletions = new Deletions();
  private transient RunningWrite write;

  /**
   * Makes the protocol of one write. Nothing is sent.
   *
   * @param jobId Spark's id of the write, which is in the names of its files
   * @param path the destination
   * @param dynamicPartitionOverwrite whether the commit replaces the partitions that are written
   */
  public BridgeCommitProtocol(String jobId, String path, boolean dynamicPartitionOverwrite) {
    this.jobId = jobId;
    this.path = path;
    this.dynamicPartitionOverwrite = dynamicPartitionOverwrite;
  }

  /**
   * Makes the protocol of a write that replaces no partitions. Nothing is sent.
   *
   * @param jobId Spark's id of the write, which is in the names of its files
   * @param path the destination
   */
  public BridgeCommitProtocol(String jobId, String path) {
    this(jobId, path, false);
  }

  private FileCommitProtocol protocol(Configuration conf) {
    if (protocol == null) {
      write = new RunningWrite(jobId);
      write.listener = OwnDeletions::overwritten;
      HiveInsert hive = new HiveInsert(conf);
      if (hive.isBridged()) {
        protocol = new HiveProtocol(write, new DaemonProtocol(write, hive.directory().toString(),
            hive.isOverwrite() && hive.kind() == HiveInsert.Kind.DYNAMIC));
      } else if (Destination.isBridged(path, conf)) {
        protocol = new DaemonProtocol(write, path, dynamicPartitionOverwrite);
      } else {
        HiveStaging.warnIfLeftToHive(path, conf);
        protocol = OtherProtocols.create(jobId, path, dynamicPartitionOverwrite, conf);
      }
      if (protocol instanceof BridgeCommitProtocol) {
        throw Undeclared.raise(new CommitbridgeException(
            CommitbridgeException.CONFIGURATION, ConfKeys.SPARK_OTHER_PROTOCOL + " names "
                + protocol.getClass().getName() + ", which would delegate the write to " + path
                + " back to itself. Name one of Spark's protocols, or unset the key"));
      }
    }
    return protocol;
  }

  @Override
  public boolean deleteWithJob(FileSystem fs, Path target, boolean recursive) {
    if (protocol != null) {
      return protocol.deleteWithJob(fs, target, recursive);
    }
    deletions.add(fs, target, recursive);
    return true;
  }

  @Override
  public void setupJob(JobContext context) {
    AnyBucketFileSystem.forget(context.getConfiguration());
    TableOptions.ignore(context.getConfiguration());
    if (path != null) {
      OwnDeletions.beforeWrite(new Path(path), context.getConfiguration());
    }
    requireDaemonToKeepFiles(context.getConfiguration());
    nameOwnPartitions(context.getConfiguration());
    deletions.passTo(protocol(context.getConfiguration()));
    if (protocol instanceof DaemonProtocol && SparkRule.SAVE_MODES.applies(context.getConfiguration(),
        "Two concurrent writes to a new directory both keep their rows, whatever their save mode")) {
      SaveModes.passTo(protocol, write, path, context.getConfiguration());
    }
    FileCommitProtocol staged = isLeftToHive() ? new DaemonProtocol(write, path, false) : null;
    if (staged != null && HiveStaging.setUp(staged, path, context)) {
      protocol = staged;
    } else {
      PendingTable table = staged == null ? null : PendingTable.of(context.getConfiguration());
      if (table != null) {
        Undeclared.run(() -> table.dropBeforeTasks("its tasks write to Hive's staging directory"));
      }
      protocol.setupJob(context);
    }
  }

  /** Another protocol, or Hive after it, would delete the files that the write wants to keep. */
  private void requireDaemonToKeepFiles(Configuration conf) {
    boolean isOurs = protocol(conf) instanceof DaemonProtocol || protocol instanceof HiveProtocol;
    if (!isOurs && (dynamicPartitionOverwrite || !deletions.isEmpty() || isLeftToHive())
        && KeepNewFiles.isSet(conf)) {
      throw Undeclared.raise(KeepNewFiles.refusal(path, KeepNewFiles.NEEDS_PROTOCOL));
    }
  }

  private void nameOwnPartitions(Configuration conf) {
    boolean isCommitted = protocol instanceof HiveProtocol
        || protocol instanceof DaemonProtocol && !isLeftToHive();
    ReplacePartitions.of(conf).ifPresent(names -> Undeclared.run(() ->
        new NamedPartitions(path, conf)
            .giveTo(write, names, isCommitted, dynamicPartitionOverwrite)));
  }

  private boolean isLeftToHive() {
    return path != null && !(protocol instanceof HiveProtocol)
        && Destination.isHivesName(new Path(path));
  }

  /**
   * Publishes the attempts that the messages name; the form of Scala 2.12.
   *
   * @param context the job's
   * @param commits what commitTask returned for each task
   */
  @Override
  public void commitJob(JobContext context, scala.collection.Seq<TaskCommitMessage> commits) {
    commit(context, commits);
  }

  /**
   * Publishes the attempts that the messages name; the form of Scala 2.13.
   *
   * @param context the job's
   * @param commits what commitTask returned for each task
   */
  public void commitJob(
      JobContext context, scala.collection.immutable.Seq<TaskCommitMessage> commits) {
    commit(context, commits);
  }

  /** By reflection: FileCommitProtocol has only the form of the Scala that it runs on. */
  private void commit(JobContext context, Object commits) {
    SparkMethod.COMMIT_JOB.call(protocol(context.getConfiguration()), context, commits);
    if (path != null) {
      OwnDeletions.written(new Path(path), write, context.getConfiguration());
      ReadRecorder.written(new Path(path), write, context.getConfiguration());
    }
  }

  @Override
  public void abortJob(JobContext context) {
    protocol(context.getConfiguration()).abortJob(context);
  }

  @Override
  public void setupTask(TaskAttemptContext context) {
    protocol(context.getConfiguration()).setupTask(context);
  }

  /**
   * Says where the attempt writes a file; the form that Spark 3.5 and 4.0 call.
   *
   * @param context the attempt's
   * @param dir the partition below the destination
   * @param ext the end of the file's name
   * @return a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFile(TaskAttemptContext context, Option<String> dir, String ext) {
    return protocol(context.getConfiguration()).newTaskTempFile(context, dir, ext);
  }

  /**
   * Says where the attempt writes a file; the form that Spark calls since 4.1.
   *
   * @param context the attempt's
   * @param dir the partition below the destination
   * @param spec begin and end of the file's name
   * @return a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFile(
      TaskAttemptContext context, Option<String> dir, FileNameSpec spec) {
    return protocol(context.getConfiguration()).newTaskTempFile(context, dir, spec);
  }

  /**
   * Says where the attempt writes a file of a partition that has a location of its own; the form
   * that Spark 3.5 and 4.0 call.
   *
   * @param context the attempt's
   * @param absoluteDir the partition's location
   * @param ext the end of the file's name
   * @return a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFileAbsPath(
      TaskAttemptContext context, String absoluteDir, String ext) {
    return protocol(context.getConfiguration()).newTaskTempFileAbsPath(context, absoluteDir, ext);
  }

  /**
   * Says where the attempt writes a file of a partition that has a location of its own; the form
   * that Spark calls since 4.1.
   *
   * @param context the attempt's
   * @param absoluteDir the partition's location
   * @param spec begin and end of the file's name
   * @return a path of {@link io.commitbridge.BridgeFileSystem}
   */
  @Override
  public String newTaskTempFileAbsPath(
      TaskAttemptContext context, String absoluteDir, FileNameSpec spec) {
    return protocol(context.getConfiguration()).newTaskTempFileAbsPath(context, absoluteDir, spec);
  }

  @Override
  public TaskCommitMessage commitTask(TaskAttemptContext context) {
    return protocol(context.getConfiguration()).commitTask(context);
  }

  @Override
  public void abortTask(TaskAttemptContext context) {
    protocol(context.getConfiguration()).abortTask(context);
  }

  /** Called after the driver chose, as every task was set up by it. */
  @Override
  public void onTaskCommit(TaskCommitMessage message) {
    if (protocol != null) {
      protocol.onTaskCommit(message);
    }
  }

  @Override
  public String toString() {
    return "BridgeCommitProtocol{" + path + "}";
  }
}

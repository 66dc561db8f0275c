package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.committer.DaemonCommitter;
import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.committer.StrayCommitterFactory;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.store.Stores;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.spark.mapred.SparkHadoopMapRedUtil;
import scala.Option;

/** One task attempt of {@link DaemonProtocol}. It decides where the attempt writes each file. */
final class ProtocolTask {
  private final String path;
  private final DaemonCommitter committer;
  private final StrayFiles strayFiles = new StrayFiles();
  /** The attempt's files in partitions, and whether each is at a custom location. */
  private final Map<String, Boolean> partitionFiles = new HashMap<>();
  /** Kept for later files, because it is derived from the whole configuration. */
  private Path workPath;
  private Stores stores;

  ProtocolTask(String path, TaskAttemptContext context, JobBinding binding) {
    this.path = path;
    committer = new DaemonCommitter(new Path(path), context, binding, false);
  }

  void setUp(TaskAttemptContext context) throws IOException {
    committer.setupTask(context);
    StrayCommitterFactory.install(context.getConfiguration());
  }

  /** Returns where the attempt writes a file of the destination, or of a partition below it. */
  String newFile(TaskAttemptContext context, Option<String> partition, String name)
      throws IOException {
    Path directory = partition.isEmpty() ? new Path(path) : new Path(path, partition.get());
    if (partition.isDefined()) {
      requireUnused(directory, name, false);
    }
    workPath = workPath == null ? committer.getTaskAttemptPath(context) : workPath;
    Path parent = partition.isEmpty() ? workPath : new Path(workPath, partition.get());
    return expect(context, new Path(parent, name));
  }

  /** Returns where the attempt writes a file of a partition with a custom location. */
  String newFileAt(TaskAttemptContext context, Path location, String name) throws IOException {
    Configuration conf = context.getConfiguration();
    Path directory = Destination.qualify(location, conf);
    requireUnused(location, name, true);
    Destination.requireBridged(directory, conf);
    stores = stores == null ? new Stores(conf, Progress.of(context)) : stores;
    stores.requireFit(directory, committer.getOutputPath());
    return expect(
        context, new Path(committer.getTaskAttemptPath(context, directory.toString()), name));
  }

  /**
   * Refuses a file that the task writes for two partitions with one directory. The daemon cannot
   * detect every such case: if both locations are custom, the second file overwrites the first.
   */
  private void requireUnused(Path directory, String name, boolean isCustom)
      throws CommitbridgeException {
    Boolean wasCustom = partitionFiles.put(directory + "/" + name, isCustom);
    if (wasCustom != null && (wasCustom || isCustom)) {
      throw new CommitbridgeException("DUPLICATE_KEY", "The write to " + path + " was not"
          + " committed: two of its partitions have the directory " + directory + ". Give one of"
          + " them another directory with ALTER TABLE PARTITION SET LOCATION");
    }
  }

  /**
   * Also puts the file's FileSystem into Hadoop's cache. Writers of Hive's formats look for it with
   * a configuration that was copied before the committer named its class there.
   */
  private String expect(TaskAttemptContext context, Path file) throws IOException {
    file.getFileSystem(context.getConfiguration());
    return strayFiles.expect(file);
  }

  Set<String> partitionFiles() {
    return partitionFiles.keySet();
  }

  /**
   * Commits the attempt if the driver's OutputCommitCoordinator lets it, as Spark's own protocol
   * does. Returns the bytes of a {@link TaskMessage}.
   */
  byte[] commit(TaskAttemptContext context, boolean mayPublishStrayFiles) throws IOException {
    TaskAttemptID id = context.getTaskAttemptID();
    strayFiles.collect(committer, context, mayPublishStrayFiles);
    SparkHadoopMapRedUtil.commitTask(
        committer, context, id.getJobID().getId(), id.getTaskID().getId());
    return new TaskMessage(DaemonCommitter.attempt(context), committer.pendingset()).toBytes();
  }

  void abort(TaskAttemptContext context) throws IOException {
    try {
      committer.abortTask(context);
    } finally {
      strayFiles.discard(context);
    }
  }
}

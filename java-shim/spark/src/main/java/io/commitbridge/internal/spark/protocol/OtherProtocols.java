package io.commitbridge.internal.spark.protocol;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.Route;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.setup.S3aProtocol;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitterFactory;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.spark.internal.io.FileCommitProtocol;

/**
 * The commit protocols of others, for destinations that the daemon doesn't look after. Spark has
 * one key for the commit protocol of all destinations, so what a cluster had there is gone once
 * ours is set.
 */
public final class OtherProtocols {
  static final String SPARKS =
      "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol";

  private OtherProtocols() {}

  /**
   * Makes the protocol of one write: the one that {@link ConfKeys#SPARK_OTHER_PROTOCOL} names, or
   * the one of Spark's that keeps the write invisible until its commit.
   */
  public static FileCommitProtocol create(
      String jobId, String path, boolean dynamicPartitionOverwrite, Configuration conf) {
    Undeclared.run(() -> Route.checkUnbridged(new Path(path), conf));
    String named = conf.getTrimmed(ConfKeys.SPARK_OTHER_PROTOCOL, "");
    String name = named.isEmpty() ? choose(new Path(path), dynamicPartitionOverwrite, conf) : named;
    try {
      return (FileCommitProtocol) conf.getClassByName(name)
          .getConstructor(String.class, String.class, boolean.class)
          .newInstance(jobId, path, dynamicPartitionOverwrite);
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw new IllegalArgumentException("Cannot create the commit protocol " + name + " for the"
          + " destination " + path + ". Put that class on the class path, or set "
          + ConfKeys.SPARK_OTHER_PROTOCOL + " to another one", e);
    }
  }

  private static String choose(Path path, boolean dynamicPartitionOverwrite, Configuration conf) {
    if (!bypassesCommitter(path, conf)) {
      return SPARKS;
    }
    if (dynamicPartitionOverwrite) {
      // The other protocol would delete no partition (SPARK-41551).
      conf.set(PathOutputCommitterFactory.COMMITTER_FACTORY_CLASS,
          FileOutputCommitterFactory.class.getName());
      return SPARKS;
    }
    return conf.getClassByNameOrNull(S3aProtocol.CLASS) == null ? SPARKS : S3aProtocol.CLASS;
  }

  /**
   * Whether Spark's own protocol would let tasks write straight into the destination. It asks only
   * FileOutputCommitters for a work path, and factories such as those for abfs and gs make others.
   */
  private static boolean bypassesCommitter(Path path, Configuration conf) {
    // Parquet always names a committer, which Spark's own protocol prefers to the factory's.
    if (!conf.getTrimmed("spark.sql.sources.outputCommitterClass", "").isEmpty()) {
      return false;
    }
    PathOutputCommitterFactory factory =
        PathOutputCommitterFactory.getCommitterFactory(path, conf);
    if (factory instanceof FileOutputCommitterFactory) {
      return false;
    }
    try {
      return !(factory.createOutputCommitter(path,
          new TaskAttemptContextImpl(conf, new TaskAttemptID())) instanceof FileOutputCommitter);
    } catch (IOException e) {
      // Not Hadoop's own, which needs nothing. The write's committer will say what this one wants.
      return true;
    }
  }
}

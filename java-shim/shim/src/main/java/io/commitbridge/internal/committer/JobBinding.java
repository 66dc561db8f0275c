package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.StagingCommitter;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.proto.v1.JobOptions;
import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobID;

/**
 * What differs between the ways into an engine, the committer classes and Spark's commit protocol:
 * which names the job has, what its commit replaces, and which jobs can't be committed.
 */
public interface JobBinding {
  /** Nothing: a committer under an engine's own commit protocol. */
  JobBinding CONFIGURED = new JobBinding() {
    @Override
    public void check(Path outputPath, Configuration conf) throws IOException {
      IdempotencyKey.refuse(outputPath, conf, IdempotencyKey.NEEDS_PROTOCOL);
      if (Destination.isSparkStaging(outputPath, conf)) {
        throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
            "Dynamic partition overwrite needs Commitbridge's commit protocol: with this one, Spark"
                + " itself would delete and rename below " + outputPath
                + ". Set spark.sql.sources.commitProtocolClass="
                + "io.commitbridge.spark.BridgeCommitProtocol, or"
                + " spark.sql.sources.partitionOverwriteMode=static");
      }
      StagingCommitter.warnIfDirectoryExists(outputPath, conf);
    }

    @Override
    public String nameForSetup(Configuration conf, JobID jobId, String destination)
        throws IOException {
      return JobTokens.forSetup(conf, jobId, destination);
    }

    @Override
    public List<String> names(Configuration conf, JobID jobId, String destination)
        throws IOException {
      return JobTokens.required(conf, jobId, destination);
    }
  };

  /** Refuses a job that this binding can't commit. */
  void check(Path outputPath, Configuration conf) throws IOException;

  /** The one name to set the job up under. */
  default String nameForSetup(Configuration conf, JobID jobId, String destination)
      throws IOException {
    return names(conf, jobId, destination).get(0);
  }

  /** The names that the job may have been set up under, most specific first. */
  List<String> names(Configuration conf, JobID jobId, String destination) throws IOException;

  /** Whether what commitTask returns gets to commitJob, which then publishes just that. */
  default boolean isToldOfCommits() {
    return false;
  }

  /** Whether the engine asks this binding for the name of each file. */
  default boolean namesFiles() {
    return false;
  }

  /** Whether the commit deletes the old data of some directory. */
  default boolean replaces(Configuration conf) {
    return conf.getTrimmed(ConfKeys.CONFLICT_MODE, "").equalsIgnoreCase("replace");
  }

  /** Adds to the options that the configuration gives. */
  default void apply(JobOptions.Builder options) {}
}

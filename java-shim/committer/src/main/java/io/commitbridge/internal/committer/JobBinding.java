package io.commitbridge.internal.committer;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.SetupJobRequest;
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

  /** Adds what the engine knows about other runs of the job. */
  default void describe(Path outputPath, Configuration conf, SetupJobRequest.Builder request) {}

  /** Returns the error to throw for a commit that has failed with DESTINATION_EXISTS. */
  default IOException explainConflict(IOException error) {
    return error;
  }
}

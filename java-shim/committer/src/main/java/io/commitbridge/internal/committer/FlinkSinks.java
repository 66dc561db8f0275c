package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.hadoop.mapreduce.JobContext;

/**
 * Detects two sinks of one Flink job that write to one directory. Their subtasks have the same
 * attempt ids, so the later sink looks like a restart and replaces the output of the earlier one.
 * The only sign is that the JobMaster calls commitJob once for each sink.
 */
final class FlinkSinks {
  private static final int REMEMBERED = 1_000;
  private static final Set<String> COMMITTED = new LinkedHashSet<>();

  private FlinkSinks() {}

  /** Records a successful commitJob, and throws if this run has committed the directory before. */
  static synchronized void refuseSecondCommit(JobContext context, String destination)
      throws CommitbridgeException {
    String run = FlinkJobs.isAnonymous(context.getJobID())
        ? FlinkJobs.token(context.getConfiguration()) : "";
    if (!run.isEmpty() && !COMMITTED.add(run + " " + destination)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "The output in " + destination + " is incomplete: two sinks of " + run + " wrote there"
              + " with the same attempt ids, so one replaced the other. Give each sink its own"
              + " directory, or write the union of their inputs with one sink");
    }
    if (COMMITTED.size() > REMEMBERED) {
      COMMITTED.remove(COMMITTED.iterator().next());
    }
  }
}

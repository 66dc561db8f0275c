package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.slf4j.MDC;

/**
 * Identifies the runs of Flink's HadoopOutputFormat, which passes the same empty JobID for every
 * job and calls setupJob from every subtask. See docs/design/hadoop.md#job-identity.
 */
final class FlinkJobs {
  /** The fix for a run that cannot be identified. */
  static final String RUN_ID_ADVICE = "Set " + ConfKeys.JOB_RUN_ID + " in the output format's"
      + " Hadoop configuration to a new value for every run, such as UUID.randomUUID()";

  /** Flink sets this key of the logging context in the threads of subtasks and the JobMaster. */
  private static final String JOB_ID_KEY = "flink-job-id";
  private static final String SUBTASK_PREFIX = "attempt__0000_";

  private FlinkJobs() {}

  /** Whether the engine passed {@code new JobID()} or a similar id that identifies no job. */
  static boolean isAnonymous(JobID jobId) {
    return jobId != null && jobId.getJtIdentifier().isEmpty();
  }

  /** The subtask that is calling setupJob, or null if the caller is not a subtask. */
  static TaskAttemptID subtask(Configuration conf, JobID jobId) {
    String attempt = conf.get(MRJobConfig.TASK_ATTEMPT_ID, "");
    return isAnonymous(jobId) && attempt.startsWith(SUBTASK_PREFIX)
        ? TaskAttemptID.forName(attempt) : null;
  }

  /** The token of this run, or an empty string if the run cannot be identified. */
  static String token(Configuration conf) {
    String runId = conf.getTrimmed(ConfKeys.JOB_RUN_ID, "");
    if (!runId.isEmpty()) {
      return JobTokens.clean(runId);
    }
    String jobId = randomJobId();
    return jobId.isEmpty() ? "" : JobTokens.clean("flink-" + jobId);
  }

  /**
   * The setup id that all subtasks of this run share, or null if the run cannot be identified. It
   * includes Flink's job id, so the daemon refuses a second Flink job with the same token.
   */
  static String setupId(Configuration conf) {
    String token = token(conf);
    return token.isEmpty() ? null : "flink-" + Settings.shortHash(token + "\n" + randomJobId());
  }

  static CommitbridgeException unidentified(String destination) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "Cannot tell this run from other runs that write to " + destination + ": the engine passes"
            + " an empty Hadoop JobID, and the logging context has no random " + JOB_ID_KEY + ". "
            + RUN_ID_ADVICE);
  }

  private static String randomJobId() {
    String jobId = MDC.get(JOB_ID_KEY);
    // An application cluster with high availability derives the id from the cluster's name and pads
    // it with zeros. A rerun has the same id, so it would publish the files of a failed run.
    return jobId == null || jobId.contains("000000000000") ? "" : jobId;
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.MRJobConfig;

/** Tells a second SetupJob of the same run from the SetupJob of an unrelated job. */
final class SetupRequests {
  private static final TaskAttemptRef PROBE =
      TaskAttemptRef.newBuilder().setTask("s-000000").setAttemptId("probe").build();

  private SetupRequests() {}

  /**
   * The setup id of an engine that calls setupJob several times for one destination, or null for
   * any other engine. The daemon treats a repeated SetupJob with the same id as a replay.
   */
  static String sharedSetupId(Configuration conf, JobID jobId) {
    if (TezDags.isDag(conf)) {
      return TezDags.setupId(conf);
    }
    if (isBeam(conf, jobId)) {
      return "beam-" + Settings.shortHash(jobId.toString());
    }
    return FlinkJobs.subtask(conf, jobId) == null ? null : FlinkJobs.setupId(conf);
  }

  /**
   * Beam's HadoopFormatIO calls setupJob in every task. It builds its JobID around the configured
   * id, whereas other engines put the whole JobID into that key.
   */
  private static boolean isBeam(Configuration conf, JobID jobId) {
    return jobId != null && !FlinkJobs.isAnonymous(jobId)
        && jobId.getJtIdentifier().equals(conf.get(MRJobConfig.ID));
  }

  /**
   * Whether a token that was refused with JOB_EXISTS belongs to another destination. SetupTask
   * stores nothing, and it finds a job only if both the token and the destination match.
   */
  static boolean isForOtherDestination(DaemonClient client, JobRef job) throws IOException {
    try {
      client.setupTask(job, PROBE);
      return false;
    } catch (CommitbridgeException e) {
      if (e.getReason().equals("JOB_NOT_FOUND")) {
        return true;
      }
      throw e;
    }
  }

  /** Adds the fix to a refusal for which the daemon's advice, another token, is not enough. */
  static CommitbridgeException withAdvice(CommitbridgeException e, Configuration conf, JobID jobId)
      throws CommitbridgeException {
    boolean exists = e.getReason().equals("JOB_EXISTS");
    boolean isUsed =
        exists || e.getReason().equals("JOB_COMMITTED") || e.getReason().equals("JOB_ABORTED");
    String advice;
    if (isUsed && FlinkJobs.subtask(conf, jobId) != null) {
      advice = "Under Flink, leave " + ConfKeys.JOB_TOKEN + " unset. " + FlinkJobs.RUN_ID_ADVICE;
    } else if (exists && !JobTokens.given(conf).isEmpty()) {
      advice = "If this job has several outputs, leave " + ConfKeys.JOB_TOKEN
          + " unset, because that token covers only one destination";
    } else if (isUsed && isBeam(conf, jobId)) {
      advice = "Under Beam, give each run and each window its own " + MRJobConfig.ID;
    } else {
      return e;
    }
    return new CommitbridgeException(e.getReason(), e.getMessage() + ". " + advice, e);
  }
}

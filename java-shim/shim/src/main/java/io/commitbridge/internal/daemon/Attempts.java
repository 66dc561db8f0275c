package io.commitbridge.internal.daemon;

import com.google.common.base.Strings;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskID;

/** Hadoop's ids as the daemon's calls have them. */
public final class Attempts {
  private Attempts() {}

  /** The application attempt: counted from 1 by YARN, 0 elsewhere. */
  public static int jobAttempt(Configuration conf) {
    return conf.getInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 0);
  }

  public static JobRef job(List<String> tokens, int jobAttempt, String destination) {
    return JobRef.newBuilder().addAllTokens(tokens).setJobAttempt(jobAttempt)
        .setDestination(destination).build();
  }

  public static TaskAttemptRef attempt(TaskAttemptID id) {
    TaskID task = id.getTaskID();
    String number = Integer.toString(task.getId());
    return TaskAttemptRef.newBuilder()
        .setTask(TaskID.getRepresentingCharacter(task.getTaskType()) + "-"
            + Strings.padStart(number, 6, '0'))
        .setAttemptNumber(id.getId())
        .setAttemptId(id.toString())
        .build();
  }

  /** From a work path, which carries only the attempt's id. */
  public static TaskAttemptRef attempt(String attemptId) {
    return attempt(TaskAttemptID.forName(attemptId));
  }
}

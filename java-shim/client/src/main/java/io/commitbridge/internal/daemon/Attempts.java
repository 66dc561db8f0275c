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
    return attempt(String.valueOf(TaskID.getRepresentingCharacter(task.getTaskType())),
        task.getId(), id.getId(), id.toString());
  }

  /**
   * From a work path, which carries only the attempt's id. The id is read from its end, because
   * TaskAttemptID.forName rejects a job identifier that contains an underscore, as Crunch's do.
   */
  public static TaskAttemptRef attempt(String attemptId) {
    String[] fields = attemptId.split("_");
    int last = fields.length - 1;
    return attempt(fields[last - 2], Integer.parseInt(fields[last - 1]),
        Integer.parseInt(fields[last]), attemptId);
  }

  private static TaskAttemptRef attempt(String type, int task, int number, String attemptId) {
    return TaskAttemptRef.newBuilder()
        .setTask(type + "-" + Strings.padStart(Integer.toString(task), 6, '0'))
        .setAttemptNumber(number)
        .setAttemptId(attemptId)
        .build();
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.IOException;
import java.util.Collections;
import java.util.UUID;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;

/**
 * Numbers the executions of a Flink subtask. Flink calls each of them attempt 0, and it also
 * commits the partial output of an execution that fails. The daemon publishes the highest attempt
 * number of a task, so each execution needs a higher number than all earlier ones.
 */
final class FlinkSubtasks {
  private FlinkSubtasks() {}

  /**
   * Occupies the subtask's first free attempt number with a tombstone, and returns the next number.
   * If an earlier execution has not committed yet, the first free number is the one that it writes
   * under. Its commitTask then fails, so two executions that overlap never both succeed.
   */
  static int reserveAttemptNumber(DaemonClient client, JobRef job, TaskAttemptID subtask)
      throws IOException {
    TaskAttemptRef.Builder marker = Attempts.attempt(subtask).toBuilder()
        .setAttemptId("start-of-an-execution-" + UUID.randomUUID());
    for (int number = 0; ; number++) {
      TaskAttemptRef attempt = marker.setAttemptNumber(number).build();
      try {
        // Unlike AbortTask, CommitTask reports whether the number was free.
        client.commitTask(job, attempt, Collections.emptyList(), false);
      } catch (CommitbridgeException e) {
        if (e.getReason().equals("ATTEMPT_EXISTS")) {
          continue;
        }
        throw e;
      }
      // If this execution is a stale one that dies now, its empty record must not outrank the
      // output of an execution that has finished.
      client.abortTask(job, attempt, Collections.emptyList());
      return number + 1;
    }
  }

  /** The context's attempt id with the number that setupJob reserved, if it reserved one. */
  static TaskAttemptID attemptId(TaskAttemptContext context) {
    TaskAttemptID id = context.getTaskAttemptID();
    return new TaskAttemptID(id.getTaskID(),
        context.getConfiguration().getInt(ConfKeys.INTERNAL_ATTEMPT_NUMBER, id.getId()));
  }
}

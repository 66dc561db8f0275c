package io.commitbridge.internal.spark.protocol;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.TaskContext;
import org.apache.spark.executor.OutputMetrics;
import org.apache.spark.util.TaskCompletionListener;

/**
 * Tells the driver whether its tasks wrote rows. For an empty DataFrame, Spark writes a file with
 * only a schema or a header, and that file must not use up the job's idempotency key. Nor
 * does it count as new data in a directory that the application has emptied.
 */
final class RowReports {
  /** Begins a commit message with a report. No {@link TaskMessage} begins with this byte. */
  private static final byte MARK = 1;
  private static final byte MAY_HAVE_ROWS = 0;
  private static final byte NOTHING_COUNTED = 1;
  private static final byte BYTES_WITHOUT_ROWS = 2;

  private RowReports() {}

  /**
   * Adds a report to a task's commit message. Spark counts the rows only after commitTask, so the
   * report is filled in when the task ends. That is still before Spark serializes the message.
   */
  static byte[] attach(byte[] commit) {
    TaskContext task = TaskContext.get();
    if (task == null) {
      return commit;
    }
    byte[] message =
        ByteBuffer.allocate(2 + commit.length).put(MARK).put(MAY_HAVE_ROWS).put(commit).array();
    task.addTaskCompletionListener((TaskCompletionListener) ended -> {
      OutputMetrics output = ended.taskMetrics().outputMetrics();
      if (output.recordsWritten() == 0) {
        message[1] = output.bytesWritten() > 0 ? BYTES_WITHOUT_ROWS : NOTHING_COUNTED;
      }
    });
    return message;
  }

  static byte[] detach(byte[] message) {
    return message[0] == MARK ? Arrays.copyOfRange(message, 2, message.length) : message;
  }

  /** Requires counted bytes, because a caller of Spark's writer can turn all counting off. */
  static boolean showNoRows(List<byte[]> messages) {
    return messages.stream().allMatch(each -> each[0] == MARK && each[1] != MAY_HAVE_ROWS)
        && messages.stream().anyMatch(each -> each[1] == BYTES_WITHOUT_ROWS);
  }
}

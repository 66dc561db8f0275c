package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** What a committed task attempt tells the driver: its name, and any pendingset. */
final class TaskMessage {
  final TaskAttemptRef attempt;
  /** Empty if the record is in the store. */
  final byte[] pendingset;

  TaskMessage(TaskAttemptRef attempt, byte[] pendingset) {
    this.attempt = attempt;
    this.pendingset = pendingset;
  }

  /** Returns plain bytes, which every serializer of Spark's takes. */
  byte[] toBytes() {
    byte[] name = attempt.toByteArray();
    return ByteBuffer.allocate(Integer.BYTES + name.length + pendingset.length)
        .putInt(name.length).put(name).put(pendingset).array();
  }

  static TaskMessage parse(byte[] bytes) throws CommitbridgeException {
    int length = ByteBuffer.wrap(bytes).getInt();
    try {
      return new TaskMessage(
          TaskAttemptRef.parseFrom(new ByteArrayInputStream(bytes, Integer.BYTES, length)),
          Arrays.copyOfRange(bytes, Integer.BYTES + length, bytes.length));
    } catch (IOException e) {
      throw new CommitbridgeException("INTERNAL", "Cannot parse a task's commit message", e);
    }
  }
}

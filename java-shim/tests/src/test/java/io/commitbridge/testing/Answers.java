package io.commitbridge.testing;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.commitbridge.proto.v1.TaskAttemptRef;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.nio.charset.StandardCharsets;

/** What a daemon answers. */
public final class Answers {
  private Answers() {}

  public static StatusRuntimeException error(Status.Code code, String reason, long retryMs) {
    com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
        .setCode(code.value()).setMessage("told so by the test");
    status.addDetails(Any.pack(
        ErrorInfo.newBuilder().setReason(reason).setDomain("commitbridge.io").build()));
    if (retryMs > 0) {
      status.addDetails(Any.pack(RetryInfo.newBuilder().setRetryDelay(Duration.newBuilder()
          .setSeconds(retryMs / 1000).setNanos((int) (retryMs % 1000) * 1_000_000)).build()));
    }
    return StatusProto.toStatusRuntimeException(status.build());
  }

  /** What CommitTask of the attempt returns; unlike any other's. */
  public static ByteString pendingset(TaskAttemptRef attempt, int bytes) {
    byte[] pendingset = new byte[bytes];
    byte[] id = attempt.getAttemptId().getBytes(StandardCharsets.UTF_8);
    System.arraycopy(id, 0, pendingset, 0, Math.min(bytes, id.length));
    return ByteString.copyFrom(pendingset);
  }
}

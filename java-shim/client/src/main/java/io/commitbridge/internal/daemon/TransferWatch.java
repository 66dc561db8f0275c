package io.commitbridge.internal.daemon;

import com.google.common.util.concurrent.Futures;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.AdminServiceGrpc;
import io.commitbridge.proto.v1.GetServerInfoRequest;
import io.grpc.Channel;
import io.grpc.Status;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.util.Progressable;

/**
 * Ends a streamed part if its daemon hangs. The call has no deadline, because a slow link can miss
 * any. Silence alone is no stall either: the part may be waiting for the daemon's memory, or be on
 * its way from the daemon to the store. A running daemon ends its own stalled transfers, so after
 * a silence this class only checks that the daemon still responds.
 *
 * <p>Only the thread that waits for the call uses this object.
 */
final class TransferWatch implements Progressable {
  private final Settings settings;
  private final Progress task;
  private Channel channel;
  private MessageStream<?, ?> stream;
  private int sent;
  private long aliveMs;
  private Future<?> check;

  TransferWatch(Settings settings, Progress task) {
    this.settings = settings;
    this.task = task;
  }

  /** Starts to watch a new try. */
  void follow(Channel channel, MessageStream<?, ?> stream) {
    this.channel = channel;
    this.stream = stream;
    markAlive();
  }

  @Override
  public void progress() {
    task.tick();
    if (stream == null) {
      return;
    }
    long silentMs = Retry.nowMs() - aliveMs;
    if (stream.sent() != sent) {
      markAlive();
    } else if (check == null) {
      if (silentMs >= settings.uploadReadTimeoutMs) {
        check = AdminServiceGrpc.newFutureStub(channel)
            .withDeadlineAfter(settings.rpcTimeoutMs, TimeUnit.MILLISECONDS)
            .getServerInfo(GetServerInfoRequest.getDefaultInstance());
      }
    } else if (check.isDone()) {
      if (checkWentUnanswered()) {
        stream.fail(Status.DEADLINE_EXCEEDED.withDescription("the part made no progress for "
            + silentMs / 1000 + " s, and the daemon does not respond").asRuntimeException());
      }
      markAlive();
    }
  }

  private void markAlive() {
    sent = stream.sent();
    aliveMs = Retry.nowMs();
    check = null;
  }

  private boolean checkWentUnanswered() {
    try {
      Futures.getDone(check);
      return false;
    } catch (ExecutionException e) {
      Failures.Failure failure = Failures.of(e.getCause());
      return failure.isDeadline() || failure.isConnectFailure();
    }
  }
}

package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.testing.Answers;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

/** Which failed calls are sent again: seen where daemons ended in the middle of Spark's tasks. */
class FailuresTest {
  private static void repeats(boolean expected, Throwable thrown) {
    assertEquals(expected, Failures.of(thrown).mayRepeat(), thrown.toString());
  }

  @Test
  void aConnectionThatEndedIsNoAnswer() {
    repeats(true, Status.UNKNOWN.withDescription("channel closed")
        .withCause(new ClosedChannelException()).asRuntimeException());
    repeats(true, Status.INTERNAL.withDescription("Received unexpected EOS on empty DATA frame from"
        + " server: end-of-stream").asRuntimeException());
    repeats(true, Status.CANCELLED.withDescription("RST_STREAM closed stream. HTTP/2 error code:"
        + " CANCEL").asRuntimeException());
    repeats(true, Status.UNAVAILABLE.withDescription("io exception").asRuntimeException());
  }

  @Test
  void whatADaemonSaysIsOne() {
    repeats(false, Answers.error(Status.Code.INTERNAL, "INTERNAL", 0));
    repeats(false, Answers.error(Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0));
    repeats(true, Answers.error(Status.Code.UNAVAILABLE, "DRAINING", 1));
  }

  @Test
  void noRepetitionCuresAFaultOfThisSide() {
    repeats(false, Status.UNKNOWN.withCause(new IllegalStateException("ours")).asRuntimeException());
  }

  @Test
  void unimplementedIsRepeatedBecauseAProxyWithoutARouteSendsIt() {
    repeats(true, Status.UNIMPLEMENTED.asRuntimeException());
  }
}

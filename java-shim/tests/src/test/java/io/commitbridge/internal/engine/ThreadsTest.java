package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThreadsTest {
  @Test
  void sixteenRequestsShareEachRound() throws IOException {
    AtomicInteger rounds = new AtomicInteger();
    CyclicBarrier round = new CyclicBarrier(16, rounds::incrementAndGet);
    Threads.forEach(Collections.nCopies(160, "key"),
        key -> assertDoesNotThrow(() -> round.await(5, TimeUnit.MINUTES)));
    assertEquals(10, rounds.get());
  }

  @Test
  void failedRequestIsReportedAfterAllOthersWereSent() {
    IOException denied = new IOException("AccessDenied");
    AtomicInteger sent = new AtomicInteger();
    IOException error = assertThrows(IOException.class,
        () -> Threads.forEach(Collections.nCopies(100, "key"), key -> {
          if (sent.incrementAndGet() == 1) {
            throw denied;
          }
        }));
    assertSame(denied, error.getCause());
    assertEquals(100, sent.get());
  }
}

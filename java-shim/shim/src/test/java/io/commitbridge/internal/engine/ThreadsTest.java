package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThreadsTest {
  @Test
  void sixteenRequestsShareEachRound() throws IOException {
    AtomicInteger rounds = new AtomicInteger();
    CyclicBarrier round = new CyclicBarrier(16, rounds::incrementAndGet);
    Callable<Integer> request = () -> round.await(5, TimeUnit.MINUTES);
    Threads.sendAll(Collections.nCopies(160, request));
    assertEquals(10, rounds.get());
  }

  @Test
  void failedRequestIsReportedAfterAllOthersWereSent() {
    IOException denied = new IOException("AccessDenied");
    AtomicInteger sent = new AtomicInteger();
    List<Callable<Integer>> requests = new ArrayList<>();
    requests.add(() -> {
      throw denied;
    });
    requests.addAll(Collections.<Callable<Integer>>nCopies(100, sent::incrementAndGet));
    assertSame(denied, assertThrows(IOException.class, () -> Threads.sendAll(requests)).getCause());
    assertEquals(100, sent.get());
  }
}

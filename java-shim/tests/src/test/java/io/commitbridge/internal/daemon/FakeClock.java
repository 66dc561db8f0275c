package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.function.Executable;

/**
 * A clock that moves only if the test advances it, or if the test's thread pauses before a retry.
 * Such a pause takes no real time. The deadlines of gRPC and of sockets still use real time.
 */
public final class FakeClock extends Clock {
  private final Thread testThread = Thread.currentThread();
  private final AtomicLong timeMs = new AtomicLong(Retry.nowMs());
  private final NavigableMap<Long, Executable> events = new TreeMap<>();

  private FakeClock() {}

  /** Replaces the jar's clock. The fixture restores the real one after each test. */
  public static FakeClock install() {
    FakeClock clock = new FakeClock();
    current = clock;
    return clock;
  }

  public static void uninstall() {
    current = new Clock();
  }

  public void advance(long ms) {
    timeMs.addAndGet(ms);
  }

  /** Runs the event on the test's thread, in the pause during which the time elapses. */
  void after(long ms, Executable event) {
    events.put(nowMs() + ms, event);
  }

  @Override
  long nowMs() {
    return timeMs.get();
  }

  @Override
  void sleep(long ms) throws InterruptedException {
    // A thread left by an earlier test may still be retrying, and must not move this test's time.
    if (Thread.currentThread() != testThread) {
      super.sleep(ms);
      return;
    }
    advance(ms);
    while (events.floorKey(nowMs()) != null) {
      assertDoesNotThrow(events.pollFirstEntry().getValue());
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }
}

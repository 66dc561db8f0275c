package io.commitbridge.internal.daemon;

import java.util.concurrent.TimeUnit;

/** The monotonic time, and the pauses between the tries of a call. */
class Clock {
  /** Only tests replace it. */
  static volatile Clock current = new Clock();

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  void sleep(long ms) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(ms);
  }
}

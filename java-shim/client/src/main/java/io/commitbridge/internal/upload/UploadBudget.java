package io.commitbridge.internal.upload;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One task attempt's share of the uploads that the JVM has in flight. Each upload has a thread, a
 * socket and perhaps a local file, so the JVM's limit bounds those too.
 */
final class UploadBudget {
  /** At 45 MB/s per request, that is 46 Gbit/s. It needs a quarter of 1,024 file descriptors. */
  static final int MAX_UPLOADS = 128;
  private static final Object LOCK = new Object();
  /** An attempt appears once for each of its waiting writers. */
  private static final List<UploadBudget> WAITING = new ArrayList<>();
  private static int total;

  private int held;

  /** Returns false if the attempt got no further upload within this time. */
  boolean tryTake(long waitMs) throws InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    synchronized (LOCK) {
      WAITING.add(this);
      try {
        while (!tryTake()) {
          long leftNanos = endNanos - System.nanoTime();
          if (leftNanos <= 0) {
            return false;
          }
          TimeUnit.NANOSECONDS.timedWait(LOCK, leftNanos);
        }
        return true;
      } finally {
        WAITING.remove(this);
        LOCK.notifyAll();
      }
    }
  }

  /**
   * The attempt with the fewest uploads goes first. Each may always have one, because the others
   * may be stuck at another store.
   */
  boolean tryTake() {
    synchronized (LOCK) {
      if (held > 0 && (total >= MAX_UPLOADS || WAITING.stream().anyMatch(it -> it.held < held))) {
        return false;
      }
      held++;
      total++;
      return true;
    }
  }

  void release() {
    synchronized (LOCK) {
      held--;
      total--;
      LOCK.notifyAll();
    }
  }
}

package io.commitbridge.internal.upload;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * How many parts are sent to one bucket at once. The window shrinks if the store throttles more
 * than a third of the requests, or if parts stall, as they do if they share a slow link. It grows
 * again with each part that is stored quickly. A single failure therefore delays no other part.
 */
final class SendWindow {
  /** With one, a part on a bad node would block all others. */
  private static final int SMALLEST = 2;
  private static final long POLL_MS = 200;

  /** Oldest first. */
  private final Deque<Thread> waiting = new ArrayDeque<>();
  private double size = Double.POSITIVE_INFINITY;
  private int sending;
  private long storedParts;

  /** Waits for a place. Returns false, and takes none, as soon as the part is no longer wanted. */
  synchronized boolean enter(BooleanSupplier isStopped) throws InterruptedException {
    waiting.add(Thread.currentThread());
    try {
      while (waiting.peek() != Thread.currentThread() || sending + 1 > size) {
        if (isStopped.getAsBoolean()) {
          return false;
        }
        wait(POLL_MS);
      }
      sending++;
      return true;
    } finally {
      waiting.remove(Thread.currentThread());
      notifyAll();
    }
  }

  synchronized void leave() {
    sending--;
    notifyAll();
  }

  /**
   * Gives up the place of a part that has failed, so that its pause delays no other part. A stalled
   * part stays if there is room, because a slow link needs its retry more than another first try.
   *
   * @return whether the part still has its place
   */
  synchronized boolean keepsPlaceAfter(PartPut.Answer failure) {
    boolean keeps = failure.isStalled() && sending <= size;
    if (!keeps) {
      leave();
    }
    return keeps;
  }

  /** Admits all parts that wait. In an outage, they would otherwise fail two at a time. */
  synchronized void open() {
    size = Double.POSITIVE_INFINITY;
    notifyAll();
  }

  synchronized long storedParts() {
    return storedParts;
  }

  /** Adapts the window to the result of one try. A slow success shows no spare capacity. */
  synchronized void note(PartPut.Answer answer, boolean wasQuick) {
    if (answer.isStalled()) {
      size = Math.max(SMALLEST, Math.min(size, sending) / 2);
    } else if (answer.isThrottled()) {
      size = Math.max(SMALLEST, Math.min(size, 2 * sending + SMALLEST) - 1);
    } else if (answer.isStored()) {
      storedParts++;
      size += wasQuick ? 0.5 : 0;
      notifyAll();
    }
  }
}

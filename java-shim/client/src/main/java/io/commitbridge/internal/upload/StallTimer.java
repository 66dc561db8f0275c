package io.commitbridge.internal.upload;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.commitbridge.internal.daemon.Retry;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Cancels a request whose body has stopped moving, or whose response does not follow it in time.
 * Java's sockets have no timeout for writes, so a store that stops reading would block a writer.
 */
final class StallTimer {
  /** Progress shows only when a write returns, so a slow connection gets small writes. */
  private static final int SMALLEST_SLICE = 8 * 1024;
  /** What Java's sockets take in one system call. */
  private static final int LARGEST_SLICE = 128 * 1024;
  /** A write is slow if it takes more than this fraction of the timeout. */
  private static final int SLOW_DIVISOR = 32;
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  private final long timeoutMs;
  private final Runnable cancel;
  private volatile long movedMs;
  private volatile boolean hasFired;
  private ScheduledFuture<?> nextLook;
  private int sliceBytes = SMALLEST_SLICE;
  private boolean isSlow;

  /**
   * Makes a timer that starts with {@link #watch}.
   *
   * @param timeoutMs 0 for none, as for reads
   * @param cancel must not block, because one thread serves all timers
   */
  StallTimer(long timeoutMs, Runnable cancel) {
    this.timeoutMs = timeoutMs;
    this.cancel = cancel;
  }

  private static ScheduledThreadPoolExecutor timer() {
    ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1,
        new ThreadFactoryBuilder().setNameFormat("commitbridge-stalls").setDaemon(true).build());
    // Otherwise a request would stay in memory until its timeout.
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(10, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  /** Returns a stream whose writes count as progress. */
  OutputStream watch(OutputStream body) {
    movedMs = Retry.nowMs();
    if (timeoutMs > 0) {
      lookIn(timeoutMs);
    }
    return new FilterOutputStream(body) {
      @Override
      public void write(byte[] bytes, int offset, int count) throws IOException {
        for (int from = offset; from < offset + count; ) {
          int size = Math.min(sliceBytes, offset + count - from);
          out.write(bytes, from, size);
          from += size;
          moved();
        }
      }
    };
  }

  private void moved() {
    long nowMs = Retry.nowMs();
    isSlow |= timeoutMs > 0 && nowMs - movedMs > timeoutMs / SLOW_DIVISOR;
    sliceBytes = isSlow ? SMALLEST_SLICE : Math.min(LARGEST_SLICE, 2 * sliceBytes);
    movedMs = nowMs;
  }

  boolean hasFired() {
    return hasFired;
  }

  synchronized void close() {
    if (nextLook != null) {
      nextLook.cancel(false);
      nextLook = null;
    }
  }

  private synchronized void lookIn(long ms) {
    nextLook = TIMER.schedule(this::look, ms, TimeUnit.MILLISECONDS);
  }

  private synchronized void look() {
    long leftMs = movedMs + timeoutMs - Retry.nowMs();
    if (nextLook != null && leftMs > 0) {
      lookIn(leftMs);
    } else if (nextLook != null) {
      hasFired = true;
      cancel.run();
    }
  }
}

package io.commitbridge.internal.upload;

import io.commitbridge.internal.daemon.Retry;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The body of a request, which is disconnected where its writes stand still: Java's sockets have a
 * timeout for reads only, and a peer that stops reading would hold the writer for ever. One thread
 * looks after all bodies.
 */
final class TimedOutput extends OutputStream {
  /** Progress shows only when a write returns, so a slow connection gets small writes. */
  private static final int SMALLEST_SLICE = 8 * 1024;
  /** What Java's sockets take in one system call. */
  private static final int LARGEST_SLICE = 128 * 1024;
  /** A write is slow if it takes more than this fraction of the timeout. */
  private static final int SLOW_DIVISOR = 32;
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  private final OutputStream out;
  private final long timeoutMs;
  private final Runnable disconnect;
  private long movedMs = Retry.nowMs();
  private ScheduledFuture<?> nextLook;
  private boolean timedOut;
  private int sliceBytes = SMALLEST_SLICE;
  private boolean slow;

  /**
   * Begins to look after a body.
   *
   * @param timeoutMs 0 for none, as for reads
   * @param disconnect makes a write fail that another thread is in; must not wait for it
   */
  TimedOutput(OutputStream out, long timeoutMs, Runnable disconnect) {
    this.out = out;
    this.timeoutMs = timeoutMs;
    this.disconnect = disconnect;
    if (timeoutMs > 0) {
      lookIn(timeoutMs);
    }
  }

  private static ScheduledThreadPoolExecutor timer() {
    ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, task -> {
      Thread thread = new Thread(task, "commitbridge-write-timeout");
      thread.setDaemon(true);
      return thread;
    });
    // Else a body stays in memory until its timeout.
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(10, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int count) throws IOException {
    int end = offset + count;
    for (int from = offset; from < end; ) {
      int size = Math.min(sliceBytes, end - from);
      long startMs = Retry.nowMs();
      try {
        out.write(bytes, from, size);
      } catch (IOException e) {
        requireInTime();
        throw e;
      }
      // HttpURLConnection tells of a failed write with the next one only.
      requireInTime();
      from += size;
      slow |= timeoutMs > 0 && Retry.nowMs() - startMs > timeoutMs / SLOW_DIVISOR;
      sliceBytes = slow ? SMALLEST_SLICE : Math.min(LARGEST_SLICE, sliceBytes + SMALLEST_SLICE);
    }
  }

  @Override
  public void close() throws IOException {
    try {
      out.close();
    } finally {
      stopLooking();
    }
    requireInTime();
  }

  private synchronized void requireInTime() throws SocketTimeoutException {
    if (timedOut) {
      throw new SocketTimeoutException("Write timed out");
    }
    movedMs = Retry.nowMs();
  }

  private synchronized void lookIn(long ms) {
    nextLook = TIMER.schedule(this::look, ms, TimeUnit.MILLISECONDS);
  }

  private synchronized void stopLooking() {
    if (nextLook != null) {
      nextLook.cancel(false);
      nextLook = null;
    }
  }

  private void look() {
    synchronized (this) {
      if (nextLook == null) {
        return;
      }
      long leftMs = movedMs + timeoutMs - Retry.nowMs();
      if (leftMs > 0) {
        lookIn(leftMs);
        return;
      }
      timedOut = true;
    }
    disconnect.run();
  }
}

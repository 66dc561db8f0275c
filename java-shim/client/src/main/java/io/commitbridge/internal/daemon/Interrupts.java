package io.commitbridge.internal.daemon;

import java.io.IOException;
import java.io.InterruptedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an interrupt of the thread does that waits for a call. It ends most calls. One that may have
 * changed what becomes of the job is waited for, since nobody else would learn its outcome, and the
 * thread gets its interrupt back afterwards. A commit may be cancelled first.
 */
public final class Interrupts {
  private static final Logger LOG = LoggerFactory.getLogger(Interrupts.class);

  private final String call;
  private final boolean outcomeMatters;
  /** Null if the call cannot be cancelled, or once that was tried. */
  private Cancel cancel;
  private boolean mayHaveArrived;
  private boolean pending;

  Interrupts(String call, boolean outcomeMatters, Cancel cancel) {
    this.call = call;
    this.outcomeMatters = outcomeMatters;
    this.cancel = cancel;
  }

  /** Aborts the job of a commit unless it is decided. */
  interface Cancel {
    /** Returns whether the job is aborted. */
    boolean send() throws IOException;
  }

  /** What has to be sent all the same. */
  public interface Action {
    void run() throws IOException;
  }

  /** Runs something without the interrupt that the thread has already, which it gets back after. */
  public static void putOff(Action action) throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      action.run();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Ends a call that no daemon can have heard of, or cancels it, before it's sent again. */
  void beforeTry() throws IOException {
    if (!outcomeMatters) {
      return;
    }
    pending |= Thread.interrupted();
    if (pending && !mayHaveArrived) {
      throw Retry.interrupted(call);
    }
    cancelIfInterrupted();
  }

  /**
   * Returns if the thread has to go on waiting.
   *
   * @throws InterruptedIOException only if the job is aborted
   */
  void cancelIfInterrupted() throws IOException {
    if (!pending || cancel == null) {
      return;
    }
    Cancel once = cancel;
    cancel = null;
    boolean isAborted;
    try {
      isAborted = once.send();
    } catch (InterruptedIOException e) {
      throw new IOException("The cancellation of " + call + " was interrupted", e);
    }
    if (isAborted) {
      throw new InterruptedIOException(
          call + " was interrupted. The job is aborted, and has published nothing");
    }
    LOG.warn("The commit cannot be cancelled, because it is decided. The thread waits for its end");
  }

  /** After a try that a daemon may have got. */
  void mayHaveArrived() {
    mayHaveArrived = true;
  }

  /** For each InterruptedException. Returns where the thread has to go on waiting. */
  void caught() throws InterruptedIOException {
    if (!outcomeMatters) {
      throw Retry.interrupted(call);
    }
    if (!pending && cancel == null) {
      LOG.info("The thread was interrupted during {}. It keeps waiting for the response, because"
          + " the call may already have taken effect", call);
    }
    pending = true;
  }

  /** Once the call is over. */
  void handBack() {
    if (pending) {
      Thread.currentThread().interrupt();
    }
  }
}

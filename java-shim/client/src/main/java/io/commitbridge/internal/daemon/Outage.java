package io.commitbridge.internal.daemon;

import io.commitbridge.internal.daemon.Failures.Failure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the log says of one call that fails for long: a line when that's so, and one when it's over. */
final class Outage {
  /** A daemon that restarts is back sooner as a rule, and then nobody needs to know. */
  private static final long WORTH_A_WORD_MS = 5_000;
  private static final Logger LOG = LoggerFactory.getLogger(Outage.class);

  private final String call;
  private final long startMs = Retry.nowMs();
  private boolean told;

  Outage(String call) {
    this.call = call;
  }

  /**
   * After each failure that is followed by another try.
   *
   * @param sinceMs since when nothing was heard but failures
   * @param giveUpMs when the last try begins
   */
  void goesOn(Failure failure, String endpoints, long sinceMs, long giveUpMs) {
    long now = Retry.nowMs();
    if (told || now - sinceMs < WORTH_A_WORD_MS) {
      return;
    }
    told = true;
    LOG.warn("{} {} at {} for {} s ({}). Retrying for up to {} s more",
        failure.reason.isEmpty() ? "No Commitbridge daemon answers" : "The daemon has been failing",
        call, endpoints, (now - sinceMs) / 1000, failure.text(),
        Math.max(0, giveUpMs - now) / 1000);
  }

  /** After the try that got its answer. */
  void isOver(String endpoint) {
    if (told) {
      LOG.info("{} succeeded at {}, {} s after the first attempt", call, endpoint,
          (Retry.nowMs() - startMs) / 1000);
    }
  }
}

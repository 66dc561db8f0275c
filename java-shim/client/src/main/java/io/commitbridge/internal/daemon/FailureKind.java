package io.commitbridge.internal.daemon;

import io.commitbridge.CommitbridgeException;
import java.io.InterruptedIOException;

/** What a failed call means for a caller that has another way to read. */
public enum FailureKind {
  /** A directory holds a part of a job. Fail, unless the query does not scan that directory. */
  HALF_PUBLISHED,
  /** Do without the daemon, and do not wait for it again until it has answered. */
  DAEMON_DOWN,
  /** The same, but only for this bucket. */
  STORE_DOWN,
  /** The daemon will not serve this request. Do without it, and ask again the next time. */
  REFUSED,
  /** Stop. */
  INTERRUPTED;

  public static FailureKind of(Exception error) {
    if (!(error instanceof CommitbridgeException)) {
      return error instanceof InterruptedIOException ? INTERRUPTED : REFUSED;
    }
    switch (((CommitbridgeException) error).getReason()) {
      case "TABLE_DAMAGED":
      case "CONCURRENT_OPERATION":
        return HALF_PUBLISHED;
      case CommitbridgeException.UNREACHABLE:
      case "DRAINING":
        return DAEMON_DOWN;
      case "STORE_UNAVAILABLE":
        return STORE_DOWN;
      default:
        return REFUSED;
    }
  }
}

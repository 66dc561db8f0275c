package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Interrupts;
import io.commitbridge.internal.daemon.Retry;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a job whose pendingsets are too large for one request, as they soon are behind nginx's
 * default limit of 1 MiB. The daemon also has them in record groups, so their names are enough.
 */
final class OversizedCommit {
  private static final Logger LOG = LoggerFactory.getLogger(OversizedCommit.class);
  /** The pauses between them add up to about 15 s. */
  private static final int MAX_TRIES = 10;

  private OversizedCommit() {}

  /** Sends the pendingsets, which is faster, and the names only if that request is rejected. */
  static void send(Interrupts.Action withPendingsets, Interrupts.Action withNames)
      throws IOException {
    try {
      withPendingsets.run();
    } catch (IOException e) {
      if (!FailedCommit.reason(e).equals("LIMIT_EXCEEDED")) {
        throw e;
      }
      LOG.info("The commit is sent again with only the names of its tasks: {}", e.getMessage());
      sendNames(withNames, e);
    }
  }

  private static void sendNames(Interrupts.Action withNames, IOException tooLarge)
      throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        withNames.run();
        return;
      } catch (IOException e) {
        // A daemon may answer CommitTask first, and then still be writing that task's record.
        if (!FailedCommit.reason(e).equals("WINNER_NOT_COMMITTED")) {
          throw e;
        }
        if (tries == MAX_TRIES) {
          tooLarge.addSuppressed(e);
          throw tooLarge;
        }
      }
      Retry.sleep(Retry.delayMs(tries), "CommitJob");
    }
  }
}

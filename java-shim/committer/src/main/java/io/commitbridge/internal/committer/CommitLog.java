package io.commitbridge.internal.committer;

import io.commitbridge.proto.v1.CommitJobResponse;
import io.commitbridge.proto.v1.CommitReport;
import io.commitbridge.proto.v1.FileChanges;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/** Reports one commit in one line of the driver's log. Its creation starts the total time. */
final class CommitLog {
  private final long startedNanos = System.nanoTime();
  private final String destination;
  private final ReadCheck readCheck;

  CommitLog(String destination, ReadCheck readCheck) {
    this.destination = destination;
    this.readCheck = readCheck;
  }

  /** Omits what the daemon has not reported. New fields go last, because scripts parse the line. */
  void committed(Logger log, String token, CommitJobResponse response) {
    StringBuilder line = new StringBuilder("Job committed: destination=").append(destination)
        .append(" files=").append(response.getFiles())
        .append(" bytes=").append(response.getBytes())
        .append(" tasks=").append(response.getTasks());
    if (response.hasChanges()) {
      FileChanges changes = response.getChanges();
      line.append(" added=").append(changes.getAdded())
          .append(" replaced=").append(changes.getReplaced())
          .append(" deleted=").append(changes.getDeleted())
          .append(readCheck.describe(changes.getKept()));
    }
    if (token != null) {
      line.append(" token=").append(token);
    }
    CommitReport report = response.getReport();
    line.append(" mode=").append(report.getMode());
    if (report.hasQueueMs()) {
      line.append(" queue_ms=").append(report.getQueueMs());
    }
    if (report.hasWindowMs()) {
      line.append(" window_ms=").append(report.getWindowMs());
    }
    long totalMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
    line.append(" total_ms=").append(totalMs);
    if (response.hasChanges()) {
      line.append(" emptied=").append(response.getChanges().getEmptiedPartitions());
    }
    log.info(line.toString());
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.upload.AttemptRegistry;
import io.commitbridge.internal.upload.WorkPath;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a job that another committer commits. An output format asks the committer factory for a
 * work path even if it is only a named output of such a job. Nothing would ever commit the files in
 * a Commitbridge work path then.
 */
final class OtherCommitter {
  private static final Logger LOG = LoggerFactory.getLogger(OtherCommitter.class);
  private static final AtomicReference<String> LAST_WARNED = new AtomicReference<>();

  private OtherCommitter() {}

  /**
   * Returns true if the daemon does not know the attempt's job. The daemon is asked only if the
   * attempt has not been set up in this JVM. SetupTask stores nothing.
   */
  static boolean commits(WorkPath work, TaskAttemptContext context) throws IOException {
    if (AttemptRegistry.knows(work)) {
      return false;
    }
    try {
      new DaemonClient(new Settings(context.getConfiguration()), Progress.of(context))
          .setupTask(work.job(), DaemonCommitter.attempt(context));
      return false;
    } catch (IOException e) {
      String reason = FailedCommit.reason(e);
      if (!reason.equals("JOB_NOT_FOUND") && !reason.equals("OUTSIDE_ROOTS")) {
        throw e;
      }
    }
    String job = work.tokens + " " + work.destination;
    if (!job.equals(LAST_WARNED.getAndSet(job))) {
      LOG.warn("Files for {} are written to Hadoop's work path, because the job was not set up by"
          + " Commitbridge. Its main output format probably has a committer of its own. For"
          + " Parquet, use io.commitbridge.BridgeParquetOutputFormat.", work.destination);
    }
    return true;
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.internal.engine.SparkApplication;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an interrupt of the driver's thread means during a commit. See
 * docs/design/spark.md#cancelling-a-commit.
 */
final class Cancellation {
  private static final Logger LOG = LoggerFactory.getLogger(Cancellation.class);

  private final Configuration conf;
  private final JobBinding binding;

  Cancellation(Configuration conf, JobBinding binding) {
    this.conf = conf;
    this.binding = binding;
  }

  /**
   * Whether an interrupt aborts a job that is undecided. MapReduce also interrupts its commit when
   * the application master shuts down, and the next master must be able to adopt that commit.
   */
  boolean abortsUndecidedJob() {
    return isSpark();
  }

  /**
   * Call this once the job is committed. Clears an interrupt that would fail the rest of the
   * statement. Spark's own commit protocol calls the FileSystem next, and a write to a table calls
   * the catalog.
   */
  void dropIfTooLate(String destination) {
    if (!Thread.currentThread().isInterrupted() || !isSpark()) {
      return;
    }
    if (!binding.isToldOfCommits()
        || QueryEngine.INSTALLED.map(QueryEngine::mayUpdateCatalog).orElse(false)) {
      Thread.interrupted();
      LOG.warn("The write to {} was cancelled too late, because it is committed. The statement"
          + " runs to its end, and the thread's interrupt flag is cleared", destination);
    }
  }

  private boolean isSpark() {
    return binding.isToldOfCommits() || !SparkApplication.id(conf).isEmpty();
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.LateSettings;
import io.commitbridge.internal.engine.ReadHistory.Read;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.internal.rules.SessionWrite;
import io.commitbridge.internal.settings.IdempotencyKey;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The driver's part in a safe rerun: the result of the job's key, and the age of its reads. */
final class Rerun {
  private static final Logger LOG = LoggerFactory.getLogger(Rerun.class);

  private final Path destination;
  /** Null outside Spark SQL. */
  private SessionWrite write;
  private Read read;
  private String writeName = "";
  private String committedBy;

  Rerun(Path destination) {
    this.destination = destination;
  }

  /** Call this before SetupJob, on the thread of the write. */
  void prepare(Configuration conf, JobBinding binding) throws IOException {
    if (SparkApplication.id(conf).isEmpty()) {
      return;
    }
    if (LateSettings.includes(ConfKeys.JOB_IDEMPOTENCY_KEY, conf)) {
      throw IdempotencyKey.refusal(destination, "the prefix spark.hadoop. has no effect in a"
          + " running session. Set the key without that prefix");
    }
    try {
      write = SessionWrite.current(destination, conf);
    } catch (LinkageError e) {
      LOG.debug("The application has no Spark SQL: {}", e.toString());
    }
    if (write == null) {
      return;
    }
    try {
      write.checkKey();
      writeName = write.name();
      read = write.read(binding.isToldOfCommits());
    } catch (ReflectiveOperationException | LinkageError e) {
      LOG.warn("The write to {} is not checked for stale reads, because Commitbridge does not know"
          + " this version of Spark: {}", destination, e.toString());
    }
  }

  /** Returns null if the application has not read the destination. */
  Read read() {
    return read;
  }

  /** Returns the value for SetupJob's field write_name. */
  String writeName() {
    return writeName;
  }

  /** Takes the answer of SetupJob or of a commit. */
  void answered(boolean isAlreadyCommitted, String token) {
    committedBy = isAlreadyCommitted ? token : null;
  }

  boolean isAlreadyCommitted() {
    return committedBy != null;
  }

  void succeeded(Configuration conf) throws CommitbridgeException {
    if (write != null) {
      write.succeeded();
    }
    if (isAlreadyCommitted()) {
      LOG.warn("The write published nothing, because its idempotency key is already committed:"
          + " destination={} key={} committed_by={}", destination, IdempotencyKey.of(conf),
          committedBy);
    }
  }

  /** Returns the error to throw. */
  IOException failed(IOException error) {
    if (write == null || !FailedCommit.reason(error).equals("STALE_READ")) {
      return error;
    }
    try {
      return new CommitbridgeException(
          "STALE_READ", error.getMessage() + ". " + write.wasStale(), error);
    } catch (Exception e) {
      // Spark could not refresh its caches, so the application's reads stay stale.
      error.addSuppressed(e);
      return error;
    }
  }
}

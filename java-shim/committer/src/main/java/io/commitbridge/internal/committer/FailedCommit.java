package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Interrupts;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.proto.v1.JobRef;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves a commitJob call that failed although the job may be published, for example because the
 * daemon died before it answered. Engines call abortJob next and report a failure whatever that
 * call finds. A user who then reruns an append gets every row twice. So the abort is sent from
 * within commitJob, while the result can still become a success.
 */
public final class FailedCommit {
  private static final Logger LOG = LoggerFactory.getLogger(FailedCommit.class);

  /** Sends AbortJob. */
  interface Abort {
    /** Returns whether the job's output is published. */
    boolean send() throws IOException;
  }

  private boolean abortWasSent;
  private IOException abortFailure;

  /**
   * Returns true for Spark, MapReduce and Tez, which abort a job after a failed commitJob. Any
   * other caller may repeat commitJob instead, and an abort would prevent that.
   */
  static boolean isFollowedByAbort(Configuration conf) {
    return !SparkApplication.id(conf).isEmpty()
        || conf.get(JobTokens.SPARK_WRITE_UUID) != null
        || conf.get(MRJobConfig.MAPREDUCE_JOB_DIR) != null
        || conf.get(JobTokens.TEZ_COMMITTER_UUID) != null;
  }

  /**
   * Returns normally if the job is published as this driver requested, and throws otherwise.
   *
   * @param failure what the commit threw
   * @param commit sends the same commit again
   */
  void resolve(JobRef job, IOException failure, Abort abort, Interrupts.Action commit)
      throws IOException {
    String advice = JobCommands.advice("show", job.getTokens(0), job.getDestination())
        + " before you repeat the write";
    Interrupts.putOff(() -> {
      if (!isPublished(failure, abort, advice)) {
        throw failure;
      }
      // "Published" alone is not enough: an operator may have committed only some of the tasks.
      // The daemon accepts the repeated commit only if the published output is the requested one.
      try {
        commit.run();
      } catch (IOException e) {
        throw reason(e).equals("JOB_COMMITTED") ? e : unconfirmed(e, failure, advice);
      }
    });
    LOG.warn("The job is committed, although the first commitJob call failed: {}",
        failure.getMessage());
  }

  private boolean isPublished(IOException failure, Abort abort, String advice) {
    try {
      boolean published = abort.send();
      remember(null);
      LOG.info("AbortJob was sent because commitJob failed: published={}", published);
      return published;
    } catch (IOException e) {
      remember(e);
      failure.addSuppressed(new IOException("The job could not be aborted either, so its output may"
          + " be published. " + advice, e));
      return false;
    }
  }

  private static IOException unconfirmed(IOException cause, IOException first, String advice) {
    IOException error = new CommitbridgeException(reason(cause), "The job's output is published,"
        + " but the daemon did not confirm that it is complete. " + advice
        + ". Cause: " + cause.getMessage(), cause);
    error.addSuppressed(first);
    return error;
  }

  private synchronized void remember(IOException failure) {
    abortWasSent = true;
    abortFailure = failure;
  }

  /**
   * Answers the engine's abortJob with the result of the abort that {@link #resolve} has just sent,
   * so that an unreachable daemon is not waited for twice.
   *
   * @return false if the caller has to send an abort
   */
  synchronized boolean answersAbort() throws IOException {
    boolean wasSent = abortWasSent;
    abortWasSent = false;
    if (wasSent && abortFailure != null) {
      throw abortFailure;
    }
    return wasSent;
  }

  /**
   * Whether a failed commit is that of a write in the mode ignore, which another job has overtaken.
   * The daemon has the same reason for a file in place of a parent directory, which must fail.
   */
  public static boolean hasYielded(IOException error, Path destination, Configuration conf)
      throws IOException {
    boolean hasYielded = conf.getBoolean(ConfKeys.INTERNAL_YIELDS, false)
        && reason(error).equals("DESTINATION_EXISTS")
        && destination.getFileSystem(conf).exists(destination);
    if (hasYielded) {
      LOG.warn("The write in the mode ignore published nothing, because another job has written {}"
          + " first", destination);
    }
    return hasYielded;
  }

  /** Returns the daemon's reason for an error, also if a Hadoop exception wraps the error. */
  public static String reason(IOException error) {
    Throwable own = error instanceof CommitbridgeException ? error : error.getCause();
    return own instanceof CommitbridgeException
        ? ((CommitbridgeException) own).getReason() : "UNKNOWN";
  }
}

package io.commitbridge.internal.daemon;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.commitbridge.proto.v1.CommitProgress;
import io.commitbridge.proto.v1.GetCommitStatusRequest;
import io.commitbridge.proto.v1.GetCommitStatusResponse;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.JobServiceGrpc;
import io.grpc.Channel;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.util.Progressable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how far a commit is and what it waits for, so that a driver does not appear to hang. */
final class CommitWatch implements Progressable, FutureCallback<GetCommitStatusResponse> {
  private static final Logger LOG = LoggerFactory.getLogger(CommitWatch.class);
  /** How often the same progress is logged again. */
  private static final long REPEAT_MS = 10_000;
  private static final Comparator<CommitProgress> ORDER = Comparator
      .comparingInt(CommitProgress::getStepValue).thenComparingLong(CommitProgress::getFilesDone);

  private final JobRef job;
  private final Progress framework;
  private final long startMs = Retry.nowMs();
  private volatile Channel channel;
  private String logged = "";
  /** Behind a load balancer, an answer may come from a daemon that knows less. */
  private CommitProgress furthest = CommitProgress.getDefaultInstance();
  private long reportedMs;

  CommitWatch(JobRef job, Progress framework) {
    this.job = job;
    this.framework = framework;
  }

  /** Wraps the commit call. Only the daemon that runs the commit knows what it waits for. */
  <T> Rpc.Call<T> following(Rpc.Call<T> commit) {
    return (current, deadlineMs) -> {
      channel = current;
      return commit.start(current, deadlineMs);
    };
  }

  /** Runs every few seconds on the thread that waits for the commit, so it must not block. */
  @Override
  public void progress() {
    framework.tick();
    if (Retry.nowMs() - startMs < Progress.INTERVAL_MS) {
      return;
    }
    Futures.addCallback(
        JobServiceGrpc.newFutureStub(channel)
            .withDeadlineAfter(1, TimeUnit.MINUTES)
            .getCommitStatus(GetCommitStatusRequest.newBuilder().setJob(job).build()),
        this, MoreExecutors.directExecutor());
  }

  @Override
  public synchronized void onSuccess(GetCommitStatusResponse status) {
    report(status.getProgress());
    String blocker = status.getWaitsFor();
    String why = status.getExplanation().isEmpty()
        ? "That job writes to an overlapping path and is ahead in the commit queue."
        : status.getExplanation();
    if (!blocker.isEmpty() && !(blocker + why).equals(logged)) {
      logged = blocker + why;
      LOG.warn("The commit to {} waits for job {}. {}", job.getDestination(), blocker, why);
    }
  }

  private void report(CommitProgress progress) {
    boolean isFurther = ORDER.compare(progress, furthest) > 0;
    furthest = isFurther ? progress : furthest;
    long now = Retry.nowMs();
    if (isFurther || furthest.getStepValue() != 0 && now - reportedMs >= REPEAT_MS) {
      reportedMs = now;
      LOG.info("Committing to {} for {} s: {}", job.getDestination(), (now - startMs) / 1000,
          furthest.getDescription());
    }
  }

  /** The commit call itself reports a failure. */
  @Override
  public void onFailure(Throwable error) {
    LOG.debug("GetCommitStatus failed", error);
  }
}

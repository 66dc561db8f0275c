package io.commitbridge.internal.daemon;

import com.google.common.collect.ImmutableSet;
import io.commitbridge.internal.daemon.Failures.Failure;
import io.commitbridge.proto.v1.AdminServiceGrpc;
import io.commitbridge.proto.v1.GetServerInfoRequest;
import io.commitbridge.proto.v1.GetServerInfoResponse;
import io.grpc.Channel;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call with its deadline, its repetitions and the change to another endpoint. The only place
 * that repeats calls: gRPC's own retry is off. proto/README.md has the rules.
 */
final class Rpc {
  private static final Logger LOG = LoggerFactory.getLogger(Rpc.class);
  private static final long POLL_MS = 500;
  /** A connection that broke after this long had a living daemon behind it. */
  private static final long ALIVE_MS = 5_000;
  /** A try that the end of all time leaves less than this says nothing of the daemon. */
  private static final long TELLING_MS = 2_000;
  private static final long PING_MS = 60_000;
  /** The calls whose work survives a cut. */
  private static final Set<String> JOB_ENDS = ImmutableSet.of("CommitJob",
      "CommitJobWithPendingsets", "CommitJobWithReads", "AbortJob", "RepairDestination");

  private Rpc() {}

  /** Starts one try. */
  interface Call<T> {
    Future<T> start(Channel channel, long deadlineMs);
  }

  /** How long a call may go on. */
  static final class Limits {
    /** Small enough to be added to a time. */
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    final long tryMs;
    final long windowMs;
    final long totalMs;
    /** Whether an interrupt leaves the call alone, see {@link Interrupts}. */
    final boolean outcomeMatters;
    /** Whether the window only begins once a host says something. */
    final boolean waitsForHosts;
    /** Whether only an unreachable daemon is asked again, and a slow try extends nothing. */
    final boolean isImpatient;

    /**
     * Makes limits of a call that an interrupt ends.
     *
     * @param tryMs for one try
     * @param windowMs from the first failure in a row to the last try, but for endpoints that weren't
     *     tried by then
     * @param totalMs for everything
     */
    Limits(long tryMs, long windowMs, long totalMs) {
      this(tryMs, windowMs, totalMs, false, false, false);
    }

    private Limits(long tryMs, long windowMs, long totalMs, boolean outcomeMatters,
        boolean waitsForHosts, boolean isImpatient) {
      this.tryMs = tryMs;
      this.windowMs = windowMs;
      this.totalMs = totalMs;
      this.outcomeMatters = outcomeMatters;
      this.waitsForHosts = waitsForHosts;
      this.isImpatient = isImpatient;
    }

    /** Limits for a transfer, which may take any time. Only its retries are limited. */
    static Limits withoutDeadline(long windowMs) {
      return new Limits(UNLIMITED, windowMs, UNLIMITED);
    }

    /** The same for a call whose answer is waited for in spite of interrupts. */
    Limits inSpiteOfInterrupts() {
      return new Limits(tryMs, windowMs, totalMs, true, waitsForHosts, isImpatient);
    }

    /** The same, but a host that doesn't answer at all is tried for all of the time. */
    Limits waitingForHosts() {
      return new Limits(tryMs, windowMs, totalMs, outcomeMatters, true, isImpatient);
    }

    /** The same with another window, for a caller that can do without the answer. */
    Limits impatient(long shortWindowMs) {
      return new Limits(tryMs, shortWindowMs, totalMs, outcomeMatters, waitsForHosts, true);
    }
  }

  static <T> T call(Channels channels, String name, Limits limits, Progress progress, Call<T> call)
      throws IOException {
    return call(channels, name, limits, progress, call, null);
  }

  /** @param cancel is sent after an interrupt, unless it is null */
  static <T> T call(Channels channels, String name, Limits limits, Progress progress, Call<T> call,
      Interrupts.Cancel cancel) throws IOException {
    Interrupts interrupts = new Interrupts(name, limits.outcomeMatters, cancel);
    try {
      return call(channels, name, limits, progress, interrupts, call);
    } finally {
      interrupts.handBack();
    }
  }

  private static <T> T call(Channels channels, String name, Limits limits, Progress progress,
      Interrupts interrupts, Call<T> call) throws IOException {
    long start = Retry.nowMs();
    long firstFailure = -1;
    long silentSince = start;
    long answered = start;
    int failures = 0;
    Failure told = null;
    String toldBy = null;
    Outage outage = new Outage(name);
    while (true) {
      interrupts.beforeTry();
      int index = channels.current();
      long tryStart = Retry.nowMs();
      long deadlineMs = Math.max(1, Math.min(limits.tryMs, start + limits.totalMs - tryStart));
      Failure failure;
      try {
        T answer = await(call.start(channels.channel(index), deadlineMs), interrupts, progress);
        outage.isOver(channels.endpoint(index));
        return answer;
      } catch (ExecutionException e) {
        if (e.getCause() instanceof UncheckedIOException) {
          // The request could not be read on this side, so the daemon is not at fault.
          throw ((UncheckedIOException) e.getCause()).getCause();
        }
        failure = Failures.of(e.getCause(), Retry.nowMs() - tryStart);
      } catch (RuntimeException e) {
        failure = Failures.of(e);
      }
      if (!failure.isConnectFailure()) {
        interrupts.mayHaveArrived();
      }
      boolean cutShort = failure.isDeadline() && deadlineMs < Math.min(limits.tryMs, TELLING_MS);
      if (told == null || !cutShort) {
        told = failure;
        toldBy = channels.size() == 1 || !failure.reason.isEmpty()
            ? channels.endpoint(index) : channels.toString();
      }
      long end = start + limits.totalMs;
      boolean continues = JOB_ENDS.contains(name) && failure.mayRepeat() && failure.isCut();
      if (continues && Retry.nowMs() - answered > limits.windowMs && end - Retry.nowMs() > PING_MS) {
        // A proxy that waits in vain for a connection to a daemon cuts calls too.
        Limits ping = new Limits(PING_MS, limits.windowMs,
            Math.min(limits.windowMs + PING_MS, end - Retry.nowMs()));
        call(channels, "GetServerInfo", ping, progress, interrupts, Rpc::ping);
        answered = Retry.nowMs();
      }
      long now = Retry.nowMs();
      // Without a total limit, slow failures that each restart the window would never end.
      boolean wasAlive = continues || limits.totalMs != Limits.UNLIMITED && !limits.isImpatient
          && failure.lastedMs > ALIVE_MS && !failure.isConnectFailure() && !failure.isDeadline();
      if (firstFailure < 0 || wasAlive) {
        firstFailure = limits.isImpatient && failure.isDeadline() ? tryStart : now;
        silentSince = wasAlive ? now : tryStart;
        failures = 0;
      }
      boolean mayStart = limits.waitsForHosts && failure.isSilence();
      if (mayStart) {
        firstFailure = now;
      }
      failures++;
      // One that swallows packets may take longer than the window; the others are tried all the same.
      long giveUp = mayStart || failures < channels.size() && failure.isEndpointsFault()
          ? end : Math.min(firstFailure + limits.windowMs, end);
      if (!(limits.isImpatient ? failure.isEndpointsFault() : failure.mayRepeat())
          || now >= giveUp) {
        String tried = now - start < 1_000 ? "" : "; tried for " + (now - start) / 1000 + " s";
        throw Failures.toIoException(told, name, toldBy, tried);
      }
      if (failure.isEndpointsFault()) {
        channels.failed(index);
      }
      LOG.debug("Call failed and will be retried: call={} endpoint={} failures={} error={}", name,
          channels.endpoint(index), failures, failure.text());
      if (failures >= channels.size() && !limits.isImpatient) {
        outage.goesOn(told, toldBy, silentSince, giveUp);
      }
      boolean allTried = failures % channels.size() == 0;
      long delayMs = !allTried && failure.isEndpointsFault() ? 0
          : Math.max(failure.retryDelayMs, Retry.delayMs(failures / channels.size()));
      pause(Math.min(delayMs, giveUp - now), interrupts, progress);
    }
  }

  static Future<GetServerInfoResponse> ping(Channel channel, long deadlineMs) {
    return AdminServiceGrpc.newFutureStub(channel)
        .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
        .getServerInfo(GetServerInfoRequest.getDefaultInstance());
  }

  private static <T> T await(Future<T> future, Interrupts interrupts, Progress progress)
      throws ExecutionException, IOException {
    try {
      while (true) {
        try {
          return future.get(POLL_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          progress.tick();
        } catch (CancellationException e) {
          throw new ExecutionException(Status.CANCELLED.withCause(e).asRuntimeException());
        } catch (InterruptedException e) {
          interrupts.caught();
          interrupts.cancelIfInterrupted();
        }
      }
    } finally {
      // Does nothing to one that has ended.
      future.cancel(true);
    }
  }

  private static void pause(long ms, Interrupts interrupts, Progress progress)
      throws IOException {
    long until = Retry.nowMs() + ms;
    for (long left = ms; left > 0; left = until - Retry.nowMs()) {
      try {
        Clock.current.sleep(Math.min(left, POLL_MS));
      } catch (InterruptedException e) {
        interrupts.caught();
        interrupts.beforeTry();
      }
      progress.tick();
    }
  }
}

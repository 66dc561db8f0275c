package io.commitbridge.internal.daemon;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Futures;
import io.commitbridge.proto.v1.JobServiceGrpc;
import io.commitbridge.proto.v1.ListCommittedFilesRequest;
import io.grpc.Channel;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.Progressable;

/**
 * Starts each try of ListCommittedFiles, and ends it if its daemon hangs. A large listing is silent
 * for minutes, so a deadline cannot tell. Only the thread that waits for the call uses this object.
 */
final class ListingCall implements Rpc.Call<CommittedFiles>, Progressable {
  private final List<Path> directories;
  private final UnaryOperator<ListCommittedFilesRequest.Builder> options;
  private final long pingMs;
  private Channel channel;
  private CommittedListing listing;
  private Future<?> ping;

  /** The daemon has {@code pingMs} to answer each check that it is alive. */
  ListingCall(List<Path> directories, UnaryOperator<ListCommittedFilesRequest.Builder> options,
      long pingMs) {
    this.options = options;
    this.directories = directories;
    this.pingMs = pingMs;
  }

  @Override
  public Future<CommittedFiles> start(Channel next, long deadlineMs) {
    channel = next;
    listing = new CommittedListing(directories);
    ping = null;
    JobServiceGrpc.newStub(channel).withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
        .listCommittedFiles(options.apply(ListCommittedFilesRequest.newBuilder())
            .setSkipUnserved(true)
            .addAllDirectories(Iterables.transform(directories, Path::toString)).build(), listing);
    return listing.result;
  }

  @Override
  public void progress() {
    if (listing == null || listing.result.isDone()) {
      return;
    }
    if (ping == null) {
      ping = Rpc.ping(channel, pingMs);
    } else if (ping.isDone()) {
      try {
        Futures.getDone(ping);
      } catch (ExecutionException e) {
        if (Failures.of(e.getCause()).isDeadline()) {
          listing.giveUp(e.getCause());
        }
      }
      ping = null;
    }
  }
}

package io.commitbridge.internal.daemon;

import com.google.common.collect.Lists;
import com.google.protobuf.UnsafeByteOperations;
import io.commitbridge.proto.v1.ClosedFile;
import io.commitbridge.proto.v1.ClosedFiles;
import io.commitbridge.proto.v1.CommitJobHeader;
import io.commitbridge.proto.v1.CommitJobResponse;
import io.commitbridge.proto.v1.CommitJobWithPendingsetsRequest;
import io.commitbridge.proto.v1.CommitJobWithPendingsetsResponse;
import io.commitbridge.proto.v1.CommitJobWithReadsHeader;
import io.commitbridge.proto.v1.CommitJobWithReadsRequest;
import io.commitbridge.proto.v1.CommitTaskHeader;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.Pendingsets;
import io.commitbridge.proto.v1.ReadAge;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** What the calls of several messages send: a header, then batches. */
final class CommitMessages {
  /** Even with the longest IDs, these fit the smallest message limit of a daemon, 64 KiB. */
  private static final int WINNERS_PER_MESSAGE = 200;

  private CommitMessages() {}

  static List<CommitTaskRequest> ofTask(
      JobRef job, TaskAttemptRef attempt, List<ClosedFile> files, boolean winnersAreNamed) {
    List<CommitTaskRequest> all = new ArrayList<>();
    all.add(CommitTaskRequest.newBuilder()
        .setHeader(CommitTaskHeader.newBuilder()
            .setJob(job).setAttempt(attempt).setFileCount(files.size())
            .setWinnersAreNamed(winnersAreNamed))
        .build());
    for (List<ClosedFile> batch : Batches.of(files)) {
      if (!batch.isEmpty()) {
        all.add(CommitTaskRequest.newBuilder()
            .setFiles(ClosedFiles.newBuilder().addAllFiles(batch)).build());
      }
    }
    return all;
  }

  /** A pendingset larger than a batch has a message of its own. Their bytes aren't copied. */
  static List<CommitJobWithPendingsetsRequest> ofJob(
      CommitJobHeader base, List<byte[]> pendingsets, Supplier<ReadAge> read) {
    List<CommitJobWithPendingsetsRequest> all = new ArrayList<>();
    all.add(headerOf(base, pendingsets.size(), false, read));
    Pendingsets.Builder batch = Pendingsets.newBuilder();
    long bytes = 0;
    for (byte[] pendingset : pendingsets) {
      if (batch.getPendingsetsCount() > 0 && bytes + pendingset.length > Batches.MAX_BYTES) {
        all.add(messageOf(batch));
        batch = Pendingsets.newBuilder();
        bytes = 0;
      }
      batch.addPendingsets(UnsafeByteOperations.unsafeWrap(pendingset));
      bytes += pendingset.length + 8;
    }
    if (batch.getPendingsetsCount() > 0) {
      all.add(messageOf(batch));
    }
    return all;
  }

  static List<CommitJobWithPendingsetsRequest> ofWinners(
      CommitJobHeader base, List<TaskAttemptRef> winners, Supplier<ReadAge> read) {
    List<CommitJobWithPendingsetsRequest> all = new ArrayList<>();
    all.add(headerOf(base, winners.size(), true, read));
    for (List<TaskAttemptRef> batch : Lists.partition(winners, WINNERS_PER_MESSAGE)) {
      all.add(messageOf(Pendingsets.newBuilder().addAllAttempts(batch)));
    }
    return all;
  }

  /** Turns the messages of {@link #ofJob} or {@link #ofWinners} into those of a checked commit. */
  static List<CommitJobWithReadsRequest> withReads(
      List<CommitJobWithPendingsetsRequest> commit, NamedReads reads) {
    List<CommitJobWithReadsRequest> all = new ArrayList<>();
    all.add(CommitJobWithReadsRequest.newBuilder().setHeader(CommitJobWithReadsHeader.newBuilder()
        .setCommit(commit.get(0).getHeader()).setReadCount(reads.count())
        .setKeepNewFiles(reads.keepsNewFiles()).setHoldsOnlyCopy(reads.onlyCopy() != OnlyCopy.NO)
        .setOnlyCopyIsDoubtful(reads.onlyCopy() == OnlyCopy.PERHAPS)).build());
    commit.stream().skip(1).forEach(message ->
        all.add(CommitJobWithReadsRequest.newBuilder().setBatch(message.getBatch()).build()));
    reads.batches().forEach(
        batch -> all.add(CommitJobWithReadsRequest.newBuilder().setReads(batch).build()));
    return all;
  }

  /** Returns the same result in the form that the other commit calls have. */
  static CommitJobResponse resultOf(CommitJobWithPendingsetsResponse response) {
    CommitJobResponse.Builder result = CommitJobResponse.newBuilder()
        .setFiles(response.getFiles()).setBytes(response.getBytes()).setTasks(response.getTasks())
        .setAlreadyCommitted(response.getAlreadyCommitted())
        .setCommittedBy(response.getCommittedBy()).addAllWarnings(response.getWarningsList());
    if (response.hasReport()) {
      result.setReport(response.getReport());
    }
    return (response.hasChanges() ? result.setChanges(response.getChanges()) : result).build();
  }

  private static CommitJobWithPendingsetsRequest headerOf(
      CommitJobHeader base, int count, boolean namesAttempts, Supplier<ReadAge> read) {
    CommitJobHeader.Builder header = base.toBuilder()
        .setPendingsetCount(count).setNamesAttempts(namesAttempts);
    if (read != null) {
      header.setReadAge(read.get());
    }
    return CommitJobWithPendingsetsRequest.newBuilder().setHeader(header).build();
  }

  private static CommitJobWithPendingsetsRequest messageOf(Pendingsets.Builder batch) {
    return CommitJobWithPendingsetsRequest.newBuilder().setBatch(batch).build();
  }
}

package io.commitbridge.internal.upload;

import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.OpenFileResponse;
import io.commitbridge.proto.v1.PartChecksum;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the small files that an attempt closes in quick succession share an OpenFile: the call costs
 * executor and daemon more CPU time than such a file's bytes do. A file waits for others only while
 * nobody waits for it, so the task loses no time.
 */
final class SharedOpens {
  private static final Logger LOG = LoggerFactory.getLogger(SharedOpens.class);
  private static final int MOST_FILES = 16;
  private static final long GATHER_MS = 500;

  private final int mostFiles;
  private final long gatherMs;
  /** The first one's thread makes the call. Null where no file waits. */
  private List<Member> gathering;
  private long lastFileMs;
  private int waitingThreads;

  SharedOpens(int smallFileParallelism) {
    this(smallFileParallelism, GATHER_MS);
  }

  SharedOpens(int smallFileParallelism, long gatherMs) {
    this.gatherMs = gatherMs;
    lastFileMs = Retry.nowMs() - gatherMs;
    // A batch has at most half of the files allowed in flight, so one fills while another is sent.
    mostFiles = Math.min(MOST_FILES, smallFileParallelism / 2);
  }

  private static final class Member {
    final OutputFile file;
    final PartChecksum checksum;
    /** Null where no shared call opened it. */
    final CompletableFuture<OpenFileResponse> opened = new CompletableFuture<>();

    Member(OutputFile file, OpenFileRequest.Builder request) {
      this.file = file;
      checksum = request.getFirstPartChecksumsCount() == 0
          ? PartChecksum.getDefaultInstance() : request.getFirstPartChecksums(0);
    }
  }

  /**
   * As {@link DaemonClient#openFile}, by the file's upload thread.
   *
   * @param request differs from those of the attempt's other files in its URI and checksum only
   */
  OpenFileResponse open(DaemonClient client, OpenFileRequest.Builder request, OutputFile file)
      throws IOException {
    Member self = new Member(file, request);
    List<Member> group = join(self);
    if (group != null) {
      openTogether(client, request.clone(), group);
    }
    OpenFileResponse opened = self.opened.join();
    if (opened != null) {
      return opened;
    }
    file.requireWritable();
    return client.openFile(request);
  }

  /** From now until {@link #nobodyWaits} no file waits for others. */
  synchronized void somebodyWaits() {
    waitingThreads++;
    letGo();
  }

  /** Once for each {@link #somebodyWaits}. */
  synchronized void nobodyWaits() {
    waitingThreads--;
  }

  /** Returns the whole group to its first member, and null to the others. */
  private synchronized List<Member> join(Member member) {
    long now = Retry.nowMs();
    boolean followsAnother = now - lastFileMs < gatherMs;
    lastFileMs = now;
    if (gathering != null) {
      gathering.add(member);
      if (gathering.size() >= mostFiles) {
        letGo();
      }
      return null;
    }
    if (!followsAnother || waitingThreads > 0 || mostFiles < 2) {
      return Collections.singletonList(member);
    }
    List<Member> group = new ArrayList<>();
    group.add(member);
    gathering = group;
    try {
      for (long left = gatherMs; gathering == group && left > 0;
          left = now + gatherMs - Retry.nowMs()) {
        wait(left);
      }
    } catch (InterruptedException e) {
      // The call says so.
      Thread.currentThread().interrupt();
    }
    if (gathering == group) {
      gathering = null;
    }
    return group;
  }

  private void letGo() {
    gathering = null;
    notifyAll();
  }

  /** One try for all that are still wanted; it's no file's failure where that fails. */
  private static void openTogether(
      DaemonClient client, OpenFileRequest.Builder request, List<Member> group) {
    try {
      List<Member> wanted = new ArrayList<>(group);
      wanted.removeIf(member -> member.file.isStopped());
      if (wanted.size() < 2) {
        return;
      }
      request.setUri(wanted.get(0).file.uri).clearFirstPartChecksums();
      wanted.forEach(member -> request.addFirstPartChecksums(member.checksum));
      wanted.stream().skip(1).forEach(member -> request.addMoreUris(member.file.uri));
      OpenFileResponse answer = client.openFilesOnce(request);
      wanted.get(0).opened.complete(answer);
      for (int i = 0; i < Math.min(wanted.size() - 1, answer.getMoreCount()); i++) {
        if (answer.getMore(i).hasFile()) {
          wanted.get(i + 1).opened.complete(answer.getMore(i));
        }
      }
    } catch (IOException e) {
      LOG.debug("Could not open several files in one call, so each is opened separately: error={}",
          e.getMessage());
    } finally {
      group.forEach(member -> member.opened.complete(null));
    }
  }
}

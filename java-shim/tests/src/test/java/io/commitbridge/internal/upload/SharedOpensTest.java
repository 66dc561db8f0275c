package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.FakeDaemon;
import io.grpc.Status;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Small files that follow on each other share an OpenFile. Here they would wait an hour for that. */
@Timeout(60)
class SharedOpensTest extends UploadFixture {
  private final AttemptUploads uploads = new AttemptUploads(
      2, 8, new SharedOpens(8, TimeUnit.HOURS.toMillis(1)), AttemptUploads.newThreads());
  /** The upload that each file was given. */
  private final Map<String, String> given = new ConcurrentHashMap<>();

  @BeforeEach
  void firstFileGoesAtOnce() throws Exception {
    close("first");
    awaitGiven(1);
    daemon.calls.clear();
    given.clear();
  }

  /** Returns when the file waits, or is done. */
  private OutputFile close(String name) throws Exception {
    OutputFile file = new OutputFile(name, name);
    DaemonClient client = new DaemonClient(new Settings(conf), Progress.NONE);
    CompletableFuture<Thread> sender = new CompletableFuture<>();
    uploads.begin(file, 0, false, Progress.NONE, () -> {
      sender.complete(Thread.currentThread());
      given.put(name, uploads.opens.open(client, OpenFileRequest.newBuilder().setUri(name), file)
          .getFile().getUploadId());
      return Collections.emptyList();
    });
    while (!sender.get().getState().name().matches(".*WAITING|TERMINATED")) {
      Thread.sleep(1);
    }
    return file;
  }

  private void closeAll(String... names) throws Exception {
    for (String name : names) {
      close(name);
    }
  }

  private void awaitGiven(int files) throws InterruptedException {
    while (given.size() < files) {
      Thread.sleep(1);
    }
  }

  /** The files of each call, sorted; and each file that is named has the upload opened last for it. */
  private void assertCalls(String opened, String... calls) {
    assertEquals(Arrays.asList(calls), daemon.calls(OpenFileRequest.class).stream()
        .map(open -> String.join("", FakeDaemon.urisOf(open))).sorted().collect(Collectors.toList()));
    assertEquals(Arrays.stream(opened.split("")).collect(Collectors.toMap(uri -> uri, daemon::uploadOf)),
        given);
  }

  @Test
  void aBatchIsSentAtOnceWhenItHasHalfOfTheLimit() throws Exception {
    closeAll("a", "b", "c", "d");
    awaitGiven(4);
    assertCalls("abcd", "abcd");
  }

  @Test
  void commitLetsThoseGoThatWait() throws Exception {
    closeAll("a", "b");
    assertEquals(0, daemon.calls.size());
    uploads.await(Progress.NONE);
    assertCalls("ab", "ab");
  }

  @Test
  void writerThatHasToWaitLetsThemGo() throws Exception {
    closeAll("a", "b");
    OutputFile large = new OutputFile("large", "large");
    large.grew(64 * MIB);
    uploads.begin(large, large.length(), false, Progress.NONE, Collections::emptyList);
    assertCalls("ab", "ab");
  }

  @Test
  void filesThatAreGivenUpWhileTheyWaitAreNotOpened() throws Exception {
    OutputFile first = close("a");
    close("b");
    first.abandon();
    closeAll("c", "d");
    uploads.await(Progress.NONE);
    assertCalls("bcd", "bcd");
  }

  @Test
  void abortEndsTheWaitAndOpensNothing() throws Exception {
    List<OutputFile> files = Arrays.asList(close("a"), close("b"));
    files.forEach(OutputFile::stop);
    uploads.awaitStopped();
    close("c");
    uploads.await(Progress.NONE);
    assertCalls("c", "c");
  }

  @Test
  void daemonThatOpensOneFilePerCallIsAskedForEach() throws Exception {
    daemon.knowsMoreUris = false;
    closeAll("a", "b", "c");
    uploads.await(Progress.NONE);
    assertCalls("abc", "abc", "b", "c");
  }

  @Test
  void fileThatTheSharedCallDidNotOpenAsksByItself() throws Exception {
    daemon.failsAmongMore.add("b");
    closeAll("a", "b", "c");
    uploads.await(Progress.NONE);
    assertCalls("abc", "abc", "b");
  }

  @Test
  void sharedCallIsNotRepeated() throws Exception {
    daemon.failNext("OpenFile", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 0);
    closeAll("a", "b");
    uploads.await(Progress.NONE);
    assertCalls("ab", "a", "ab", "b");
  }

  @Test
  void refusalFailsTheAttemptWithItsCause() throws Exception {
    for (int call = 0; call < 3; call++) {
      daemon.failNext("OpenFile", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    }
    closeAll("a", "b");
    assertEquals("JOB_ABORTED",
        assertThrows(CommitbridgeException.class, () -> uploads.await(Progress.NONE)).getReason());
  }

  /** Through the FileSystem, with its own time to wait. */
  @Test
  void filesArriveWithoutCommitEachInItsOwnUpload() throws IOException, InterruptedException {
    int count = 24;
    for (int size = 1; size <= count; size++) {
      write(work, "f" + size, bytes(size));
    }
    while (store.puts.size() < count) {
      Thread.sleep(1);
    }
    List<ClosedFile> files = committedFiles();
    assertEquals(count, files.size());
    for (ClosedFile file : files) {
      int size = Integer.parseInt(file.getPending().getUri().replaceAll(".*/f", ""));
      assertArrayEquals(bytes(size), store.bytes(file.getPending().getUploadId()));
    }
    assertEquals(count, daemon.openedUris().size());
    assertTrue(daemon.calls(OpenFileRequest.class).size() < count);
  }
}

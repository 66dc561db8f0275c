package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.proto.v1.AbortFileRequest;
import io.commitbridge.proto.v1.AbortTaskRequest;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.NeedsTaskCommitRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.grpc.Status;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import scala.Option;

/** Shows which requests of a task overlap, by holding one until the other has been sent. */
@Timeout(240)
class TaskWaitsTest extends ProtocolFixture {
  private static final byte[] SIZABLE = bytes(20_000);

  private TaskAttemptContext context;
  private BridgeCommitProtocol task;

  @BeforeEach
  void runOneTaskAndSetUpTheNext() throws Exception {
    daemon.maxInlineBytes = 16 * 1024;
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_CRC32;
    BridgeCommitProtocol driver = new BridgeCommitProtocol(uuid, DESTINATION.toString(), false);
    driver.setupJob(job());
    context = task(0, 0);
    task = setUpTask(driver, context);
    write(path("first"), SIZABLE);
    task.commitTask(context);
    context = task(1, 0);
    task = setUpTask(driver, context);
    daemon.calls.clear();
    store.puts.clear();
  }

  private String path(String directory) {
    return task.newTaskTempFile(context, Option.apply(directory), SPEC);
  }

  /** Returns once the daemon has received the file's OpenFile call. */
  private OutputStream createAndAwaitOpenFile(String directory) throws Exception {
    CountDownLatch called = new CountDownLatch(1);
    daemon.onNext("OpenFile", request -> called.countDown());
    Path path = new Path(path(directory));
    OutputStream out = fileSystem(path).create(path);
    called.await();
    return out;
  }

  @Test
  void lastPartsAndLedgerShareTheOnlyRoundAfterTheLastByte() throws Exception {
    store.gate = new Semaphore(0);
    for (String directory : new String[] {"a", "b"}) {
      try (OutputStream out = createAndAwaitOpenFile(directory)) {
        out.write(SIZABLE);
      }
    }
    daemon.onNext("NeedsTaskCommit", request -> {
      store.awaitPuts(2);
      store.gate.release(2);
    });
    task.commitTask(context);
    assertTrue(daemon.only(NeedsTaskCommitRequest.class).getMayDeferRecord());
    assertEquals(2, daemon.openedUris().size());
    assertEquals(2, store.puts.size());
    assertArrayEquals(SIZABLE, store.bytes("u3"));
  }

  @Test
  void needsTaskCommitFollowsAllOpenFileCalls() throws Exception {
    AtomicInteger opened = new AtomicInteger();
    daemon.onNext("NeedsTaskCommit", request -> opened.set(daemon.openedUris().size()));
    daemon.failNext("OpenFile", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 200);
    write(path("a"), SIZABLE);
    task.commitTask(context);
    assertEquals(2, opened.get(), "the failed call and its retry");
  }

  @Test
  void fileOfSeveralPartsUsesTheUploadThatWasOpenedAhead() throws Exception {
    byte[] large = bytes(9 * 1024 * 1024);
    write(path("a"), large);
    task.commitTask(context);
    assertEquals(1, daemon.openedUris().size());
    assertArrayEquals(large, store.bytes("u2"));
  }

  @Test
  void wrongGuessUploadsOneTinyFileAndTheNextIsInline() throws Exception {
    write(path("a"), bytes(10));
    write(path("b"), bytes(11));
    task.commitTask(context);
    assertEquals(1, daemon.openedUris().size());
    assertArrayEquals(bytes(10), store.bytes("u2"));
    assertFalse(daemon.calls(NeedsTaskCommitRequest.class).stream()
        .anyMatch(NeedsTaskCommitRequest::getMayDeferRecord));
  }

  @Test
  void emptyFileIsInlineAndItsUploadIsAborted() throws Exception {
    write(path("a"), bytes(0));
    task.commitTask(context);
    assertEquals(0, store.puts.size());
    assertEquals("u2", daemon.only(AbortFileRequest.class).getFile().getUploadId());
    assertTrue(daemon.calls(CommitTaskRequest.class).get(0).getFiles().getFiles(0).hasInline());
  }

  @Test
  void abortTaskNamesAnUploadThatHasNoBytesYet() throws Exception {
    OutputStream out = createAndAwaitOpenFile("a");
    task.abortTask(context);
    assertEquals("u2", daemon.only(AbortTaskRequest.class).getFiles(0).getUploadId());
    assertThrows(IOException.class, out::close);
  }

  @Test
  void failedOpenFileFailsTheTask() {
    daemon.failNext("OpenFile", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    assertTaskFails("JOB_ABORTED");
  }

  @Test
  void failedPartFailsTheTask() {
    store.statuses.add(404);
    assertTaskFails(CommitbridgeException.UPLOAD_FAILED);
  }

  private void assertTaskFails(String reason) {
    assertEquals(reason, assertThrows(CommitbridgeException.class, () -> {
      write(path("a"), SIZABLE);
      task.commitTask(context);
    }).getReason());
    assertEquals(0, daemon.calls(CommitTaskRequest.class).size());
    task.abortTask(context);
  }
}

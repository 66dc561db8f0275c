package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.*;
import io.grpc.Status;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

/** Stores and daemons that refuse, stay away or are slow, and machines without threads to spare. */
class UploadFailuresTest extends UploadFixture {
  /** A small file is closed before anything is sent: its attempt fails when it's committed. */
  private <T extends IOException> T refusedCommit(Class<T> type) throws IOException {
    write(work, "x", bytes(1000));
    T e = assertThrows(type, this::committed);
    assertEquals(0, daemon.calls(CommitTaskRequest.class).size());
    return e;
  }

  @Test
  void partIsSentAgainFromItsBuffer() throws Exception {
    store.statuses.add(500);
    store.statuses.add(0);
    store.statuses.add(429);
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
    assertEquals(4, store.puts.size());
    assertArrayEquals(bytes(1000), store.bytes("u1"));
  }

  @Test
  void refusedUrlIsSignedAgain() throws Exception {
    store.statuses.add(403);
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
    SignPartsRequest again = daemon.only(SignPartsRequest.class);
    assertEquals(1, again.getFirstPartNumber());
    assertEquals("u1", again.getFile().getUploadId());
    assertFalse(store.puts.get(0).equals(store.puts.get(1)), "another URL: " + store.puts);
  }

  @Test
  void urlOfExpiredCredentialsIsSignedAgain() throws Exception {
    store.code = "ExpiredToken";
    store.statuses.add(400);
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
    assertEquals(1, daemon.calls(SignPartsRequest.class).size());
    assertEquals(2, store.puts.size());
  }

  @Test
  void expiredUrlIsNotTried() throws Exception {
    daemon.expiresInSeconds = -5;
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
    assertEquals(1, store.puts.size());
    assertEquals(1, daemon.calls(SignPartsRequest.class).size());
  }

  @Test
  void refusalThatStaysFailsTheAttemptWithASentence() throws Exception {
    for (int i = 0; i < 10; i++) {
      store.statuses.add(403);
    }
    CommitbridgeException e = refusedCommit(CommitbridgeException.class);
    assertEquals(CommitbridgeException.UPLOAD_FAILED, e.getReason());
    assertTrue(e.getMessage().startsWith("Part 1 of s3a://bucket/table/x could not be stored"),
        e.getMessage());
    assertTrue(e.getMessage().contains("403"), e.getMessage());
    assertFalse(e.getMessage().contains("secret"), e.getMessage());
    assertEquals(6, store.puts.size());
  }

  @Test
  void storeThatStaysAwayIsGivenUpWithTheKeyToChange() throws Exception {
    for (int i = 0; i < 100; i++) {
      store.statuses.add(503);
    }
    CommitbridgeException e = refusedCommit(CommitbridgeException.class);
    assertTrue(e.getMessage().contains(ConfKeys.UPLOAD_RETRY_TIMEOUT), e.getMessage());
    assertTrue(e.getMessage().contains("503"), e.getMessage());
  }

  @Test
  void otherRefusalsAreNotRepeated() throws Exception {
    store.statuses.add(400);
    refusedCommit(IOException.class);
    assertEquals(1, store.puts.size());
  }

  @Test
  void answerWithoutAnEtagFailsTheFile() throws Exception {
    store.sendEtag = false;
    IOException e = refusedCommit(IOException.class);
    assertTrue(e.getMessage().contains("ETag"), e.getMessage());
  }

  @Test
  void failedFileFailsWritesCloseAndCommit() throws Exception {
    daemon.partBytes = MIB;
    store.statuses.add(400);
    Path path = new Path(work, "x");
    OutputStream out = fileSystem(path).create(path);
    assertThrows(IOException.class, () -> {
      for (int i = 0; i < 1_000; i++) {
        out.write(bytes(MIB));
      }
    });
    assertTrue(store.puts.size() < 20, store.puts.size() + " parts after the failure");
    assertThrows(IOException.class, out::close);
    assertThrows(IOException.class, out::close);
    IOException e =
        assertThrows(IOException.class, () -> committer(task(0, 0)).commitTask(task(0, 0)));
    assertTrue(e.getMessage().matches("Part \\d of s3a://bucket/table/x .*"), e.getMessage());
    assertEquals(0, daemon.calls(CommitTaskRequest.class).size());
    committer(task(0, 0)).abortTask(task(0, 0));
    assertEquals(1, daemon.only(AbortTaskRequest.class).getFilesCount());
  }

  /** Can't start the first thread for a part, as on a full machine: Thread's constructor asks it. */
  private static final class ChildlessThread extends Thread {
    private boolean refused;

    ChildlessThread(Runnable task) {
      super(task);
    }

    @Override
    public ClassLoader getContextClassLoader() {
      if (!refused && Arrays.stream(new Throwable().getStackTrace())
          .anyMatch(frame -> frame.getClassName().equals(AttemptUploads.class.getName()))) {
        refused = true;
        throw new OutOfMemoryError("unable to create native thread");
      }
      return super.getContextClassLoader();
    }
  }

  @Test
  void threadThatCannotBeMadeFailsTheFileInsteadOfLeavingTheCommitToWait() throws Exception {
    daemon.partBytes = MIB;
    Path path = new Path(work, "x");
    OutputStream out = fileSystem(path).create(path);
    AtomicReference<IOException> committing = new AtomicReference<>();
    Thread writer = new ChildlessThread(() -> {
      assertThrows(OutOfMemoryError.class, () -> out.write(bytes(9 * MIB)));
      assertThrows(IOException.class, out::close);
      committing.set(assertThrows(IOException.class, this::committed));
    });
    writer.start();
    writer.join();
    assertTrue(committing.get().getMessage().contains("unable to create native thread"),
        committing.get().getMessage());
  }

  @Test
  void threadThatEndsWithoutSayingWhyFailsTheAttempt() throws Exception {
    // As on a heap that is full, where no exception can be made of it.
    Error mute = new Error() {
      @Override
      public String toString() {
        throw this;
      }
    };
    Path path = new Path(work, "x");
    CountDownLatch thrown = new CountDownLatch(1);
    daemon.onNext("OpenFile", request -> thrown.await());
    try (OutputStream out = fileSystem(path).create(path, () -> {
      thrown.countDown();
      throw mute;
    })) {
      out.write(1);
    }
    IOException e = assertThrows(IOException.class, this::committed);
    assertTrue(e.getMessage().contains("no error was recorded"), e.getMessage());
  }

  @Test
  void failedOpenFailsTheAttempt() throws Exception {
    daemon.failNext("OpenFile", Status.Code.INVALID_ARGUMENT, "KEY_TOO_LONG", 0);
    assertEquals("KEY_TOO_LONG", refusedCommit(CommitbridgeException.class).getReason());
  }

  @Test
  void killedTaskDoesNotWaitForItsBytes() throws Exception {
    store.gate = new Semaphore(0);
    write(work, "x", bytes(1000));
    store.awaitPuts(1);
    Thread.currentThread().interrupt();
    assertThrows(InterruptedIOException.class, this::committed);
    assertTrue(Thread.interrupted(), "the interrupt is still there");
    committer(task(0, 0)).abortTask(task(0, 0));
    assertEquals("u1", daemon.only(AbortTaskRequest.class).getFiles(0).getUploadId());
  }

  @Test
  void failureOfOneFileEndsTheWritingOfTheNext() throws Exception {
    store.statuses.add(400);
    IOException e = assertThrows(IOException.class, () -> {
      for (int i = 0; true; i++) {
        write(work, "x" + i, bytes(1000));
      }
    });
    assertTrue(e.getMessage().startsWith("Part 1 of s3a://bucket/table/x"), e.getMessage());
  }
}

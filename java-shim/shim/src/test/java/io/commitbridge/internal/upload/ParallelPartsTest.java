package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SignPartsRequest;
import io.commitbridge.testing.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How many parts of one large file are in flight. */
@Timeout(120)
class ParallelPartsTest extends UploadFixture {
  @BeforeEach
  void signChecksums() {
    daemon.knowsParallelParts = true;
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_CRC32;
  }

  @Test
  void fifteenPartsAreInFlightByDefault() throws Exception {
    assertEquals(Collections.nCopies(15, 8), mebibytesInFlight(15));
  }

  @Test
  void partsThatHaveGrownTakeNoMoreMemory() throws Exception {
    daemon.partBytes = 32 * MIB;
    assertEquals(Collections.nCopies(3, 32), mebibytesInFlight(3));
  }

  @Test
  void explicitParallelismIsTheNumberOfParts() throws Exception {
    reopen(ConfKeys.UPLOAD_PARALLELISM, "4");
    assertEquals(Arrays.asList(8, 8, 8, 8), mebibytesInFlight(4));
  }

  @Test
  void daemonThatDoesNotSizePartsForItGetsFourAtOnce() throws Exception {
    daemon.knowsParallelParts = false;
    assertEquals(Arrays.asList(8, 8, 8, 8), mebibytesInFlight(4));
  }

  @Test
  void filesOfTwoPartsHaveFourPartsInFlightTogether() throws IOException {
    store.gate = new Semaphore(0);
    write(work, "a", bytes(12 * MIB));
    write(work, "b", bytes(12 * MIB));
    Path path = new Path(work, "c");
    try (OutputStream out = fileSystem(path).create(path, () -> {
      store.awaitPuts(4);
      store.gate.release(1_000);
    })) {
      out.write(bytes(12 * MIB));
    }
    assertEquals(3, committedFiles().size());
    assertEquals(4, store.maxInFlight.get());
  }

  @Test
  void largePartIsRetriedWhileAnotherIsInFlight() throws IOException {
    daemon.knowsParallelParts = false;
    store.gate = new Semaphore(0);
    store.statuses.add(503);
    write(work, "x", bytes(16 * MIB));
    store.awaitPuts(2);
    store.gate.release();
    store.awaitPuts(3);
    store.gate.release(2);
    assertEquals(2, committed().getPartsCount());
  }

  @Test
  void parallelismOfOneKeepsTheLargeParts() throws IOException {
    reopen(ConfKeys.UPLOAD_PARALLELISM, "1");
    write(work, "x", bytes(9 * MIB));
    committed();
    assertFalse(daemon.calls(OpenFileRequest.class).get(0).getParallelParts());
  }

  @Test
  void failedPartsAreRetriedOneAtATime() throws Exception {
    daemon.partBytes = MIB;
    store.gate = new Semaphore(0);
    store.statuses.addAll(Collections.nCopies(8, 503));
    write(work, "x", bytes(8 * MIB));
    store.awaitPuts(8);
    store.gate.release(8);
    for (int retried = 1; retried <= 8; retried++) {
      store.awaitPuts(8 + retried);
      if (retried == 1) {
        store.maxInFlight.set(1);
      }
      Await.until(store.gate::hasQueuedThreads);
      assertEquals(8 + retried, store.puts.size());
      store.gate.release();
    }
    assertEquals(8, committed().getPartsCount());
    assertEquals(1, store.maxInFlight.get());
    assertArrayEquals(bytes(8 * MIB), store.bytes("u1"));
  }

  @Test
  void partsAreSentAloneAfterOneHasStalled() throws Exception {
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "2s");
    store.gate = new Semaphore(0);
    Path path = new Path(work, "x");
    try (OutputStream out = fileSystem(path).create(path)) {
      out.write(bytes(16 * MIB));
      store.awaitPuts(3);
      store.gate.release(1_000);
      Await.until(() -> store.inFlight.get() == 0 && BufferSpace.reserved() == 0);
      store.maxInFlight.set(0);
      out.write(bytes(32 * MIB));
    }
    assertEquals(6, committed().getPartsCount());
    assertEquals(1, store.maxInFlight.get());
  }

  @Test
  void partsThatFillDuringACallShareTheNextOne() throws IOException {
    daemon.partBytes = MIB;
    daemon.onNext("SignParts", request -> Await.until(() -> blockedUploadThreads() == 7));
    write(work, "x", bytes(8 * MIB));
    assertEquals(8, committed().getPartsCount());
    assertArrayEquals(bytes(8 * MIB), store.bytes("u1"));
    assertTrue(daemon.calls(SignPartsRequest.class).size() <= 2);
  }

  private static long blockedUploadThreads() {
    return Thread.getAllStackTraces().keySet().stream().filter(thread ->
        thread.getName().equals("commitbridge-upload") && thread.getState() == Thread.State.BLOCKED)
        .count();
  }

  /**
   * Writes a file whose first two parts are stored at once. Returns the sizes of the further parts
   * that are in flight when the writer has to wait.
   */
  private List<Integer> mebibytesInFlight(int atLeast) throws Exception {
    int start = 2 * (int) daemon.partBytes;
    byte[] content = bytes(start + (atLeast + 1) * (int) daemon.partBytes + 1);
    Path path = new Path(work, "x");
    List<Integer> held;
    try (OutputStream out = fileSystem(path).create(path)) {
      out.write(content, 0, start);
      Await.until(() -> BufferSpace.reserved() == 0);
      store.gate = new Semaphore(0);
      FutureTask<Void> writing = new FutureTask<>(() -> {
        out.write(content, start, content.length - start);
        return null;
      });
      Thread writer = new Thread(writing);
      writer.start();
      Await.until(() -> store.puts.size() >= 2 + atLeast && waitsForUploads(writer));
      held = store.puts.stream().skip(2)
          .map(put -> Integer.parseInt(put.replaceAll(".* ", "")) / MIB)
          .collect(Collectors.toList());
      store.gate.release(1_000);
      writing.get();
    }
    committed();
    assertArrayEquals(content, store.bytes("u1"));
    return held;
  }

  private static boolean waitsForUploads(Thread writer) {
    return Arrays.stream(writer.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("waitFor"));
  }
}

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
  void parallelismOfOneKeepsTheLargeParts() throws IOException {
    reopen(ConfKeys.UPLOAD_PARALLELISM, "1");
    write(work, "x", bytes(9 * MIB));
    committed();
    assertFalse(daemon.calls(OpenFileRequest.class).get(0).getParallelParts());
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

package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.*;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.hadoop.util.Progressable;
import org.junit.jupiter.api.Test;

/** From a stream to the parts at the store. */
class UploadTest extends UploadFixture {
  @Test
  void emptyFileHasOnePartOfNoBytes() throws Exception {
    write(work, "x", new byte[0]);
    ClosedFile file = committed();
    assertEquals(1, file.getPartsCount());
    assertEquals(UploadedPart.newBuilder().setPartNumber(1).setEtag("\"e1\"").setSizeBytes(0)
        .build(), file.getParts(0));
    assertEquals(0, store.bytes("u1").length);
  }

  @Test
  void smallFileIsOneOpenAndOnePut() throws Exception {
    write(work, "p=1/x", bytes(1000));
    ClosedFile file = committed();
    assertEquals(1, daemon.only(OpenFileRequest.class).getPartsToSign());
    assertEquals("s3a://bucket/table/p=1/x", daemon.only(OpenFileRequest.class).getUri());
    assertEquals(1, store.puts.size());
    assertTrue(store.puts.get(0).contains(" sent 1000"), "headers of the part: " + store.puts);
    assertArrayEquals(bytes(1000), store.bytes("u1"));
    assertEquals("u1", file.getPending().getUploadId());
  }

  @Test
  void nothingIsSentBeforeAPartIsFull() throws Exception {
    Path path = new Path(work, "x");
    try (OutputStream out = fileSystem(path).create(path)) {
      out.write(bytes(7 * MIB));
      out.flush();
      assertEquals(0, daemon.calls(OpenFileRequest.class).size());
      out.write(bytes(2 * MIB));
      assertEquals(1, daemon.calls(OpenFileRequest.class).size());
    }
  }

  @Test
  void largeFileGoesInPartsOfTheSignedSize() throws Exception {
    daemon.partBytes = 5 * MIB;
    byte[] content = bytes(23 * MIB + 17);
    Path path = new Path(work, "x");
    try (OutputStream out = fileSystem(path).create(path)) {
      for (int i = 0; i < content.length; ) {
        int count = Math.min(100_003, content.length - i);
        out.write(content, i, count);
        i += count;
      }
    }
    ClosedFile file = committed();
    assertEquals(5, file.getPartsCount());
    for (int i = 0; i < 5; i++) {
      assertEquals(i + 1, file.getParts(i).getPartNumber());
      assertEquals(i < 4 ? 5 * MIB : 3 * MIB + 17, file.getParts(i).getSizeBytes());
    }
    assertArrayEquals(content, store.bytes("u1"));
  }

  @Test
  void fileOfExactlyTwoPartsHasTwo() throws Exception {
    daemon.partBytes = 5 * MIB;
    write(work, "x", bytes(10 * MIB));
    assertEquals(2, committed().getPartsCount());
    assertArrayEquals(bytes(10 * MIB), store.bytes("u1"));
  }

  @Test
  void fileBelowTheAssumedPartMayStillNeedTwo() throws Exception {
    daemon.partBytes = 5 * MIB;
    write(work, "x", bytes(7 * MIB));
    assertEquals(2, committed().getPartsCount());
    assertArrayEquals(bytes(7 * MIB), store.bytes("u1"));
  }

  @Test
  void moreThanEightPartsAreSignedInBatches() throws Exception {
    daemon.partBytes = MIB;
    write(work, "x", bytes(20 * MIB));
    assertEquals(20, committed().getPartsCount());
    assertArrayEquals(bytes(20 * MIB), store.bytes("u1"));
    assertTrue(daemon.calls(SignPartsRequest.class).size() <= 3);
  }

  @Test
  void partsLargerThanAssumedAreWaitedFor() throws Exception {
    daemon.partBytes = 12 * MIB;
    write(work, "x", bytes(25 * MIB));
    assertEquals(3, committed().getPartsCount());
    assertArrayEquals(bytes(25 * MIB), store.bytes("u1"));
  }

  /** Lets the store go on as soon as somebody who waits for it says so. */
  private Progressable waiting(Runnable then) {
    return () -> {
      then.run();
      store.gate.release(1_000);
    };
  }

  @Test
  void writerWaitsAtTheLimitOfUploadsInFlight() throws Exception {
    daemon.partBytes = MIB;
    reopen(ConfKeys.UPLOAD_PARALLELISM, "2");
    store.gate = new Semaphore(0);
    Path path = new Path(work, "x");
    AtomicLong taken = new AtomicLong();
    try (OutputStream out = fileSystem(path).create(path,
        waiting(() -> taken.compareAndSet(0, length(path))))) {
      out.write(bytes(1));
      for (int i = 0; i < 40; i++) {
        out.write(bytes(MIB));
      }
    }
    // They stand in the first buffer, which is being cut into parts.
    assertEquals(8 * MIB, taken.get(), "bytes taken in before the store took any");
    assertEquals(41, committed().getPartsCount());
    assertTrue(store.maxInFlight.get() <= 2, store.maxInFlight + " parts at once");
    assertEquals(40 * MIB + 1, store.bytes("u1").length);
  }

  private long length(Path path) {
    try {
      return fileSystem(path).getFileStatus(path).getLen();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void nextFileBeginsBeforeTheLastOneIsStored() throws Exception {
    store.gate = new Semaphore(0);
    for (int i = 0; i < 4; i++) {
      Path path = write(work, "x" + i, bytes(1000 + i));
      assertEquals(1000 + i, fileSystem(path).getFileStatus(path).getLen());
    }
    store.awaitPuts(4);
    store.gate.release(4);
    assertEquals(4, committedFiles().size());
  }

  @Test
  void filesOfAnAttemptShareTheLimitOfUploadsInFlight() throws Exception {
    reopen(ConfKeys.UPLOAD_PARALLELISM, "2");
    store.gate = new Semaphore(0);
    write(work, "x0", bytes(1000));
    write(work, "x1", bytes(1000));
    Path path = new Path(work, "x2");
    try (OutputStream out = fileSystem(path).create(path, waiting(() -> store.awaitPuts(2)))) {
      out.write(bytes(1000));
    }
    assertEquals(3, committedFiles().size());
    assertEquals(2, store.maxInFlight.get());
  }

  /** Writes files to a store that takes none, until one more has to wait. */
  private void fill(String prefix, int count, int size) throws IOException {
    int before = store.puts.size();
    store.gate = new Semaphore(0);
    for (int i = 0; i < count; i++) {
      write(work, prefix + i, bytes(size));
    }
    Path path = new Path(work, prefix + count);
    AtomicLong inFlight = new AtomicLong();
    try (OutputStream out = fileSystem(path).create(path, waiting(() -> {
      store.awaitPuts(before + count);
      inFlight.compareAndSet(0, store.inFlight.get());
    }))) {
      out.write(bytes(size));
    }
    assertEquals(count, inFlight.get());
    assertTrue(committer(task(0, 0)).needsTaskCommit(waitingTask()));
  }

  @Test
  void moreSmallFilesThanPartsAreInFlight() throws Exception {
    fill("small", 32, MIB);
    fill("larger", 4, MIB + 1);
    assertEquals(33 + 5, committedFiles().size());
  }

  @Test
  void smallFilesHaveAKeyOfTheirOwn() throws Exception {
    reopen(ConfKeys.UPLOAD_SMALL_FILE_PARALLELISM, "3");
    fill("small", 3, 0);
    fill("larger", 4, MIB + 1);
  }

  @Test
  void anyParallelismIsTaken() throws Exception {
    reopen(ConfKeys.UPLOAD_PARALLELISM, "65536");
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
  }

  @Test
  void connectionsThatAreIdleTogetherAreUsedAgain() throws Exception {
    fill("first", 32, 1000);
    fill("second", 32, 1000);
    assertEquals(32, store.connections.size());
  }

  @Test
  void attemptsInTurnShareTheirThreads() throws Exception {
    Set<Thread> started = new HashSet<>();
    Set<Thread> before = uploadThreads();
    for (int number = 1; number <= 20; number++) {
      TaskAttemptContext context = task(number, 0);
      write(committer(context).getWorkPath(), "x" + number, bytes(10));
      store.awaitPuts(number);
      started.addAll(uploadThreads());
      committer(context).commitTask(context);
    }
    started.removeAll(before);
    assertTrue(!started.isEmpty() && started.size() < 10, started.size() + " threads");
  }

  private static Set<Thread> uploadThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("commitbridge-upload"))
        .collect(Collectors.toSet());
  }

  @Test
  void abortLeavesTheUploadsOfOtherAttemptsAlone() throws Exception {
    store.gate = new Semaphore(0);
    write(work, "x", bytes(1000));
    store.awaitPuts(1);
    TaskAttemptContext other = task(1, 0);
    write(committer(other).getWorkPath(), "y", bytes(10));
    store.awaitPuts(2);
    committer(other).abortTask(other);
    assertEquals("u2", daemon.only(AbortTaskRequest.class).getFiles(0).getUploadId());
    store.gate.release(2);
    assertEquals("u1", committed().getPending().getUploadId());
    assertArrayEquals(bytes(1000), store.bytes("u1"));
    assertEquals(2, store.puts.size());
  }

  /** The attempt as its engine has it, which the store waits for. */
  private TaskAttemptContext waitingTask() {
    Progressable reporter = waiting(() -> {});
    return new TaskAttemptContextImpl(conf, attemptId(0, 0)) {
      @Override
      public void progress() {
        reporter.progress();
      }
    };
  }

  @Test
  void commitWaitsForAllBytesAndReportsProgress() throws Exception {
    store.gate = new Semaphore(0);
    write(work, "x", bytes(1000));
    committer(task(0, 0)).commitTask(waitingTask());
    assertArrayEquals(bytes(1000), store.bytes("u1"));
  }

  @Test
  void attemptIsReadyToCommitOnceItsBytesAreThere() throws Exception {
    store.gate = new Semaphore(0);
    write(work, "x", bytes(1000));
    assertTrue(committer(task(0, 0)).needsTaskCommit(waitingTask()));
    assertArrayEquals(bytes(1000), store.bytes("u1"));
  }

  @Test
  void largePartsGoOneByOneForTheMemoryTheyTake() throws Exception {
    daemon.partBytes = 40 * MIB;
    write(work, "large", bytes(3 * 40 * MIB));
    assertEquals(3, committed().getPartsCount());
    assertEquals(1, store.maxInFlight.get());
  }
}

package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.LocalDirectories;
import io.commitbridge.internal.settings.Settings;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Parts that do not fit into the JVM's memory budget go to local files. */
@Timeout(120)
class SpillTest extends UploadFixture {
  @TempDir
  File local;

  @BeforeEach
  void limitMemory() throws IOException {
    conf.set(ConfKeys.UPLOAD_LOCAL_DIRS, local.getPath());
    reopen(ConfKeys.UPLOAD_MEMORY, "1m");
  }

  @Test
  void bufferReturnsWhatWasWrittenWhereverTheBudgetEnds() throws IOException {
    Random random = new Random(1);
    for (int round = 0; round < 60; round++) {
      conf.setInt(ConfKeys.UPLOAD_MEMORY, random.nextInt(1 << random.nextInt(22)));
      BufferSpace space = new BufferSpace(new Settings(conf));
      byte[] content = new byte[random.nextInt(64) * 16 * 1024 + random.nextInt(2)];
      random.nextBytes(content);
      PartBuffer buffer = new PartBuffer(space);
      PartBuffer rival = new PartBuffer(space);
      for (int at = 0; at < content.length; ) {
        // Another task takes memory and gives it back, so the buffer alternates with the disk.
        rival.recycle();
        rival = new PartBuffer(space);
        rival.write(content, 0, random.nextInt(4) == 0 ? content.length : 0);
        buffer.write(content[at++]);
        int count = Math.min(content.length - at, (1 << random.nextInt(19)) - 1);
        buffer.write(content, at, count);
        at += count;
      }
      assertArrayEquals(content, ByteString.copyFrom(buffer.slices()).toByteArray());
      assertTrue(buffer.slices().stream().allMatch(s -> !s.isEmpty() && s.size() < MIB / 4));
      assertEquals((int) buffer.checksum(new CRC32()), buffer.crc32());
      int from = random.nextInt(content.length + 1);
      int to = from + random.nextInt(content.length - from + 1);
      PartBuffer range = new PartBuffer(space);
      buffer.copyTo(range, from, to - from);
      assertArrayEquals(Arrays.copyOfRange(content, from, to), range.toByteString().toByteArray());
      rival.release();
      range.release();
      buffer.recycle();
      assertThrows(IOException.class, buffer::toByteString);
    }
  }

  @Test
  void tasksShareOneBudgetEvenIfTheirSettingsDiffer() throws IOException {
    OutputStream first = start(work, "x", 2 * MIB);
    conf.set(ConfKeys.UPLOAD_PARALLELISM, "3");
    OutputStream second = start(committer(task(1, 0)).getWorkPath(), "y", 2 * MIB);
    assertTrue(BufferSpace.reserved() > MIB / 2 && BufferSpace.reserved() <= MIB);
    first.close();
    second.close();
    committer(task(1, 0)).abortTask(task(1, 0));
  }

  @Test
  void spilledPartIsSentAgainAfterAFailure() throws IOException {
    daemon.partBytes = 5 * MIB;
    store.statuses.addAll(Arrays.asList(503, 0));
    write(work, "x", bytes(11 * MIB));
    assertEquals(3, committed().getPartsCount());
    assertArrayEquals(bytes(11 * MIB), store.bytes("u1"));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void localFileHasNoNameAndIsClosedByCommit() throws IOException {
    OutputStream out = start(work, "x", 2 * MIB);
    assertEquals(1, openLocalFiles());
    assertArrayEquals(new String[0], local.list(), "files that a killed JVM would leave");
    out.close();
    committed();
    assertEquals(0, openLocalFiles());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void deleteAndAbortCloseTheLocalFilesOfOpenStreamsAndRunningUploads() throws IOException {
    store.gate = new Semaphore(0);
    OutputStream aborted = start(work, "aborted", 10 * MIB);
    OutputStream deleted = start(work, "deleted", 2 * MIB);
    assertEquals(3, openLocalFiles());
    fileSystem(work).delete(new Path(work, "deleted"), false);
    assertEquals(2, openLocalFiles());
    committer(task(0, 0)).abortTask(task(0, 0));
    assertThrows(IOException.class, () -> aborted.write(bytes(MIB)));
    assertThrows(IOException.class, () -> deleted.write(bytes(MIB)));
    assertEquals(0, openLocalFiles());
  }

  @Test
  void streamThatIsDroppedWithoutAnAbortGivesItsBuffersBack() throws Exception {
    start(work, "dropped", 2 * MIB);
    while (BufferSpace.reserved() > 0) {
      System.gc();
      Thread.sleep(10);
      start(work, "next", 0);
    }
  }

  @Test
  void diskErrorFailsTheCommitEvenIfTheWriterIgnoresIt() throws IOException {
    File notADirectory = File.createTempFile("plain", "", local);
    reopen(ConfKeys.UPLOAD_LOCAL_DIRS, notADirectory.getPath());
    OutputStream out = start(work, "x", 1);
    IOException e = assertThrows(CommitbridgeException.class, () -> out.write(bytes(2 * MIB)));
    assertTrue(e.getMessage().contains(notADirectory.getPath()), e.getMessage());
    assertEquals(0, BufferSpace.reserved());
    assertThrows(IOException.class, out::close);
    assertEquals(e.getMessage(), assertThrows(IOException.class, this::committed).getMessage());
  }

  @Test
  void unusableDirectoryIsSkippedAndMissingOneIsCreated() throws IOException {
    File notADirectory = File.createTempFile("plain", "", local);
    for (int round = 0; round < 20; round++) {
      SpillFile.create(Arrays.asList(notADirectory, new File(local, "a/b"))).delete();
    }
  }

  @Test
  void fullDiskIsReportedWithTheDirectoryAndTheSettings() throws IOException {
    File path = new File(local, "part");
    SpillFile file = new SpillFile(path, new RandomAccessFile(path, "rw") {
      @Override
      public void write(byte[] bytes) throws IOException {
        throw new IOException("No space left on device");
      }
    });
    String message = assertThrows(IOException.class, () -> file.append(bytes(1))).getMessage();
    file.delete();
    for (String part : Arrays.asList("No space left on device", local.getPath(),
        ConfKeys.UPLOAD_LOCAL_DIRS, ConfKeys.UPLOAD_MEMORY)) {
      assertTrue(message.contains(part), message);
    }
  }

  @Test
  void directoriesComeFromTheSettingThenFromYarnThenFromTheJvm() {
    Map<String, String> yarn = Collections.singletonMap("LOCAL_DIRS", "/y1,/y2");
    assertEquals("[/a, /b]", LocalDirectories.find("/a , /b,", yarn).toString());
    assertEquals("[/y1, /y2]", LocalDirectories.find("", yarn).toString());
    assertEquals(Arrays.asList(new File(System.getProperty("java.io.tmpdir"))),
        LocalDirectories.find(",", Collections.emptyMap()));
  }

  private OutputStream start(Path directory, String name, int size) throws IOException {
    OutputStream out = fileSystem(directory).create(new Path(directory, name));
    out.write(bytes(size));
    return out;
  }

  /** An unlinked file shows only as a descriptor. */
  private int openLocalFiles() throws IOException {
    int count = 0;
    for (File descriptor : new File("/proc/self/fd").listFiles()) {
      try {
        count += Files.readSymbolicLink(descriptor.toPath()).startsWith(local.toPath()) ? 1 : 0;
      } catch (NoSuchFileException e) {
        // The descriptor was closed after the listing.
      }
    }
    return count;
  }
}

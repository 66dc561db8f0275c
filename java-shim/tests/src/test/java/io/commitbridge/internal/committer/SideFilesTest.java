package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.internal.upload.DestinationFileSystem;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import java.io.File;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files that a task's own code puts below its work path. */
class SideFilesTest extends Fixture {
  @TempDir
  File folder;
  private TaskAttemptContext task;
  private BridgeOutputCommitter committer;
  private Path work;
  private FileSystem cached;

  /** The destination's FileSystem is in the JVM's cache before the task starts. */
  @BeforeEach
  void setUpTask() throws Exception {
    LocalStoreFileSystem.folder = new File(folder, "store");
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    cached = DESTINATION.getFileSystem(conf);
    assertSame(cached, DESTINATION.getFileSystem(conf));
    committer(task(0, 0)).setupJob(job());
    task = task(0, 0);
    committer = committer(task);
    committer.setupTask(task);
    work = committer.getWorkPath();
  }

  @AfterEach
  void forgetFileSystem() throws Exception {
    cached.close();
  }

  private List<String> committed() throws Exception {
    committer.commitTask(task);
    return daemon.calls(CommitTaskRequest.class).stream()
        .flatMap(message -> message.getFiles().getFilesList().stream())
        .map(file -> file.getPending().getUri()).sorted().collect(Collectors.toList());
  }

  @Test
  void destinationsFileSystemTakesThem() throws Exception {
    FileSystem destination = DESTINATION.getFileSystem(conf);
    Path side = new Path(work, "side/one");
    assertTrue(destination.mkdirs(side.getParent()));
    assertFalse(destination.exists(side));
    try (OutputStream out = destination.create(side)) {
      out.write(bytes(10));
    }
    assertEquals(10, destination.getFileStatus(side).getLen());
    assertEquals(side, destination.listStatus(side.getParent())[0].getPath());
    assertEquals(side, destination.makeQualified(side));
    assertThrows(UnsupportedOperationException.class, () -> destination.open(side));
    assertThrows(UnsupportedOperationException.class,
        () -> destination.rename(side, new Path(work, "other")));

    File local = new File(folder, "local");
    Files.write(local.toPath(), bytes(20));
    destination.copyFromLocalFile(new Path(local.toURI()), new Path(work, "copied"));
    try (OutputStream out = destination.createFile(new Path(work, "built")).build()) {
      out.write(bytes(30));
    }
    try (OutputStream out = destination.create(new Path(work, "deleted"))) {
      out.write(bytes(40));
    }
    assertTrue(destination.delete(new Path(work, "deleted"), false));

    assertEquals(
        Arrays.asList(DESTINATION + "/built", DESTINATION + "/copied", DESTINATION + "/side/one"),
        committed());
    assertArrayEquals(bytes(30), store.bytes(daemon.uploadOf(DESTINATION + "/built")));
    assertArrayEquals(bytes(20), store.bytes(daemon.uploadOf(DESTINATION + "/copied")));
    assertArrayEquals(bytes(10), store.bytes(daemon.uploadOf(DESTINATION + "/side/one")));
    assertFalse(LocalStoreFileSystem.folder.exists(), "nothing goes to the destination itself");
  }

  @Test
  void workPathIsRecognizedWithoutItsScheme() throws Exception {
    FileSystem destination = DESTINATION.getFileSystem(conf);
    String bare = work.toUri().getPath();
    destination.create(new Path(bare, "bare")).close();
    destination.create(new Path("s3a://bucket" + bare, "qualified")).close();
    destination.setWorkingDirectory(work);
    destination.create(new Path("relative")).close();
    assertEquals(
        Arrays.asList(DESTINATION + "/bare", DESTINATION + "/qualified", DESTINATION + "/relative"),
        committed());
    assertFalse(LocalStoreFileSystem.folder.exists());
  }

  @Test
  void newInstanceDoesNotShareTheCachedConnector() throws Exception {
    committer.abortTask(task);
    assertSame(cached, ((FilterFileSystem) DESTINATION.getFileSystem(conf)).getRawFileSystem());
    conf.set("fs.s3a.access.key", "other");
    try (FileSystem own = FileSystem.newInstance(DESTINATION.toUri(), conf)) {
      assertFalse(cached == ((FilterFileSystem) own).getRawFileSystem());
      assertEquals("other", own.getConf().get("fs.s3a.access.key"));
    }
  }

  @Test
  void switchLeavesTheConnectorUnwrapped() throws Exception {
    committer.abortTask(task);
    Configuration other = new Configuration(false);
    other.setBoolean("commitbridge.wrap-file-system", false);
    DestinationFileSystem.install("s3a", other);
    assertSame(cached, DESTINATION.getFileSystem(other));
  }

  @Test
  void everythingElseStaysWithTheDestinationsOwn() throws Exception {
    FileSystem destination = DESTINATION.getFileSystem(conf);
    Path other = new Path("s3a://bucket/other");
    try (OutputStream out = destination.create(other)) {
      out.write(bytes(5));
    }
    destination.close();
    assertEquals(5, DESTINATION.getFileSystem(conf).getFileStatus(other).getLen());
    // A second attempt in the same JVM may get the same configuration.
    committer.setupTask(task);
    assertEquals(5, DESTINATION.getFileSystem(conf).getFileStatus(other).getLen());
    committer.abortTask(task);
  }

  @Test
  void outputDirectoryExistsForTheTaskThatMovesFilesIntoIt() throws Exception {
    committer.abortTask(task);
    conf.set(FileOutputFormat.OUTDIR, DESTINATION.toString());
    FileSystem destination = DESTINATION.getFileSystem(conf);
    Path scratch = write(new Path("s3a://bucket/scratch"), "a", bytes(5));
    assertTrue(destination.rename(scratch, new Path(scratch.getParent(), "own")));
    assertFalse(cached.exists(DESTINATION), "an empty directory would block a retry");
    for (Path target : Arrays.asList(new Path(DESTINATION, "a"), DESTINATION)) {
      assertTrue(destination.rename(write(scratch.getParent(), "a", bytes(5)), target));
      assertEquals(5, destination.getFileStatus(new Path(DESTINATION, "a")).getLen());
      destination.delete(DESTINATION, true);
    }
  }

  @Test
  void askingForTheFileSystemDoesNotCopyTheConfiguration() throws Exception {
    committer.abortTask(task);
    int properties = 50_000;
    for (int i = 0; i < properties; i++) {
      conf.set("property." + i, "value");
    }
    DESTINATION.getFileSystem(conf);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getThreadAllocatedBytes(Thread.currentThread().getId());
    DESTINATION.getFileSystem(conf);
    long allocated = threads.getThreadAllocatedBytes(Thread.currentThread().getId()) - before;
    assertTrue(allocated < 4 * properties, allocated + " bytes");
  }

  /** Which clusters do that keep S3A out of Hadoop's cache. */
  public static final class Uncached extends LocalStoreFileSystem {
    static boolean isClosed;

    @Override
    public void close() {
      isClosed = true;
    }
  }

  @Test
  void destinationsOwnIsClosedWithItWhereNobodySharesIt() throws Exception {
    Configuration other = new Configuration(false);
    other.set("fs.s3a.impl", Uncached.class.getName());
    other.setBoolean("fs.s3a.impl.disable.cache", true);
    DestinationFileSystem.install("s3a", other);
    DESTINATION.getFileSystem(other).close();
    assertTrue(Uncached.isClosed);
    committer.abortTask(task);
  }

  @Test
  void fileContextTakesThem() throws Exception {
    Path side = new Path(work, "side/context");
    try (OutputStream out = FileContext.getFileContext(work.toUri(), conf)
        .create(side, EnumSet.of(CreateFlag.CREATE), Options.CreateOpts.createParent())) {
      out.write(bytes(10));
    }
    assertEquals(Arrays.asList(DESTINATION + "/side/context"), committed());
  }
}

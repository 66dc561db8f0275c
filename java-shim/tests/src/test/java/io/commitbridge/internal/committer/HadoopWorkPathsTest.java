package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.proto.v1.CommitTaskRequest;
import io.commitbridge.proto.v1.SetupTaskRequest;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import io.grpc.Status;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.Collections;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Jobs in which Commitbridge's committer and Hadoop's are both in use. */
class HadoopWorkPathsTest extends Fixture {
  private static final String OTHER_JOB = "_temporary/0/_temporary/attempt_9_0007_m_000000_0";

  @TempDir
  File folder;
  private TaskAttemptContext task;
  private JobContext job;
  private BridgeOutputCommitter committer;
  private Path hadoops;

  /** A store that fails on request. */
  public static final class Store extends LocalStoreFileSystem {
    static IOException listingFails;
    static IOException readingFails;
    static IOException deletionFails;
    /** Responds to requests below {@code together=N} only when 16 of them are waiting. */
    static final Phaser ROUNDS = new Phaser(16);

    @Override
    public FileStatus[] listStatus(Path path) throws IOException {
      fail(listingFails);
      awaitRound(path);
      return super.listStatus(path);
    }

    @Override
    public FSDataInputStream open(Path path, int bufferSize) throws IOException {
      fail(path.getName().equals("unreadable") ? readingFails : null);
      awaitRound(path);
      return super.open(path, bufferSize);
    }

    @Override
    public boolean delete(Path path, boolean recursive) throws IOException {
      fail(deletionFails);
      return super.delete(path, recursive);
    }

    private static void awaitRound(Path path) {
      if (path.toString().contains("/together=")) {
        assertDoesNotThrow(
            () -> ROUNDS.awaitAdvanceInterruptibly(ROUNDS.arrive(), 1, TimeUnit.MINUTES));
      }
    }

    private static void fail(IOException error) throws IOException {
      if (error != null) {
        throw error;
      }
    }
  }

  @BeforeEach
  void setUpJob() throws Exception {
    LocalStoreFileSystem.folder = folder;
    Store.listingFails = null;
    Store.readingFails = null;
    Store.deletionFails = null;
    conf.set("fs.s3a.impl", Store.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    task = task(0, 0);
    job = job(task.getJobID().toString());
    committer = committer(task);
    committer.setupJob(job);
    hadoops = FileOutputCommitter.getTaskAttemptPath(task, DESTINATION);
  }

  private boolean exists(String relative) {
    return new File(folder, "table/" + relative).exists();
  }

  private byte[] committed(String relative) {
    return store.bytes(daemon.uploadOf(DESTINATION + "/" + relative));
  }

  @Test
  void commitTaskTakesOnlyTheAttemptsFilesFromHadoopsWorkPath() throws Exception {
    committer.setupTask(task);
    write(committer.getWorkPath(), "own", bytes(10));
    write(hadoops, "a=1/b%3A c/large", bytes(200_000));
    write(FileOutputCommitter.getCommittedTaskPath(task, DESTINATION), "early", bytes(20));
    write(FileOutputCommitter.getTaskAttemptPath(task(0, 1), DESTINATION), "rival", bytes(1));
    write(new Path(DESTINATION, OTHER_JOB), "foreign", bytes(1));
    committer.commitTask(task);

    assertEquals(3, daemon.calls(CommitTaskRequest.class).stream()
        .mapToLong(message -> message.getHeader().getFileCount()).sum());
    assertArrayEquals(bytes(200_000), committed("a=1/b%3A c/large"));
    assertArrayEquals(bytes(20), committed("early"));
    assertFalse(fileSystem(hadoops).exists(hadoops));

    committer.commitJob(job);
    assertEquals(1, new File(folder, "table/_temporary/0/_temporary").list().length);
    assertTrue(exists(OTHER_JOB + "/foreign"));
  }

  @Test
  void sixteenPartitionsAreListedInOneRoundAndReadInAnother() throws Exception {
    for (int i = 0; i < 16; i++) {
      write(hadoops, "together=" + i + "/x", bytes(20_000 + i));
    }
    committer.commitTask(task);
    assertEquals(2, Store.ROUNDS.getPhase());
    for (int i = 0; i < 16; i++) {
      assertArrayEquals(bytes(20_000 + i), committed("together=" + i + "/x"));
    }
  }

  @Test
  void oldApiTakesTheFilesOfTheConfiguredWorkPath() throws Exception {
    Path configured = new Path(DESTINATION, "_temporary/_" + task.getTaskAttemptID());
    conf.set("mapreduce.output.fileoutputformat.outputdir", DESTINATION.toString());
    conf.set(MRJobConfig.TASK_OUTPUT_DIR, configured.toString());
    write(configured, "x", bytes(10));
    new io.commitbridge.mapred.BridgeOutputCommitter().commitTask(
        new org.apache.hadoop.mapred.TaskAttemptContextImpl((JobConf) conf,
            org.apache.hadoop.mapred.TaskAttemptID.downgrade(task.getTaskAttemptID())));
    assertArrayEquals(bytes(10), committed("x"));
    assertFalse(exists("_temporary"));
  }

  @Test
  void oneNameInBothWorkPathsFailsTheTask() throws Exception {
    write(committer.getWorkPath(), "x", bytes(10));
    write(hadoops, "x", bytes(20));
    assertThrows(FileAlreadyExistsException.class, () -> committer.commitTask(task));
    committer.abortTask(task);
    assertFalse(exists("_temporary"));
  }

  @Test
  void failedListingOrReadFailsTheTask() throws Exception {
    write(hadoops, "unreadable", bytes(10));
    Store.listingFails = new IOException("listing");
    assertThrows(IOException.class, () -> committer.commitTask(task));
    Store.listingFails = null;
    Store.readingFails = new AccessDeniedException("reading");
    assertThrows(IOException.class, () -> committer.commitTask(task));
    assertEquals(Collections.emptyList(), daemon.calls(CommitTaskRequest.class));
    committer.abortTask(task);
  }

  @Test
  void failedDeletionIsRepeatedAtTheEndOfTheJob() throws Exception {
    write(hadoops, "x", bytes(10));
    Store.deletionFails = new IOException("deletion");
    committer.commitTask(task);
    assertArrayEquals(bytes(10), committed("x"));
    Store.deletionFails = null;
    committer.commitJob(job);
    assertFalse(exists("_temporary"));
  }

  @Test
  void taskWithoutCredentialsCommitsItsOwnFiles() throws Exception {
    Store.listingFails = new AccessDeniedException("no credentials");
    write(committer.getWorkPath(), "x", bytes(10));
    committer.commitTask(task);
    committer.commitJob(job);
    assertArrayEquals(bytes(10), committed("x"));
  }

  @Test
  void taskWithoutTheStoresFileSystemCommitsItsOwnFiles() throws Exception {
    conf.set("fs.s3a.impl", "com.example.MissingFileSystem");
    committer.setupTask(task);
    write(committer.getWorkPath(), "x", bytes(10));
    committer.commitTask(task);
    committer.commitJob(job);
    assertArrayEquals(bytes(10), committed("x"));
  }

  @Test
  void abortJobDeletesOnlyTheFilesOfItsOwnAttempts() throws Exception {
    write(hadoops, "x", bytes(10));
    write(new Path(DESTINATION, OTHER_JOB), "foreign", bytes(1));
    committer.abortJob(job, JobStatus.State.FAILED);
    assertFalse(fileSystem(hadoops).exists(hadoops));
    assertTrue(exists(OTHER_JOB + "/foreign"));
  }

  @Test
  void commitJobDeletesTheFilesOfAnEarlierJobAttempt() throws Exception {
    conf.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 1);
    write(FileOutputCommitter.getTaskAttemptPath(task, DESTINATION), "x", bytes(10));
    conf.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 2);
    committer.commitJob(job);
    assertFalse(exists("_temporary"));
  }

  @Test
  void jobThatTheDaemonDoesNotKnowGetsHadoopsWorkPath() throws Exception {
    daemon.failNext("SetupTask", Status.Code.NOT_FOUND, "JOB_NOT_FOUND", 0);
    assertEquals(hadoops, committer(task).getWorkPath());
    daemon.failNext("SetupTask", Status.Code.PERMISSION_DENIED, "OUTSIDE_ROOTS", 0);
    assertEquals(hadoops, committer(task).getWorkPath());
    daemon.failNext("SetupTask", Status.Code.PERMISSION_DENIED, "STORE_ACCESS_DENIED", 0);
    assertThrows(IOException.class, () -> committer(task).getWorkPath());
  }

  @Test
  void attemptThatIsSetUpGetsItsWorkPathWithoutAnotherCall() throws Exception {
    committer.setupTask(task);
    assertEquals("commitbridge", committer(task).getWorkPath().toUri().getScheme());
    assertEquals(1, daemon.calls(SetupTaskRequest.class).size());
  }
}

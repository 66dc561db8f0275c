package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.AbortScope;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.LocalStoreFileSystem;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** Batches of a streaming query, and those that are run again. */
class StreamingBatchTest extends ProtocolFixture {
  private static final String QUERY = "0b7c3a56-9f1e-4a52-8d2b-64a5a4c2f1de";
  private final List<FileStatus> logged = new ArrayList<>();
  @TempDir File folder;

  /** The driver has the destination's FileSystem: the sink's log is written by it. */
  @BeforeEach
  void driverReachesTheStore() {
    LocalStoreFileSystem.folder = folder;
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
  }

  private StreamingBatch setUp(String query, String path, int batch) throws IOException {
    return StreamingBatch.setUp(job(), query, path, Integer.toString(batch));
  }

  private StreamingBatch setUp(int batch) throws IOException {
    return setUp(QUERY, DESTINATION.toString(), batch);
  }

  private static StreamingBatch copy(StreamingBatch batch) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(batch);
    }
    return (StreamingBatch) new ObjectInputStream(
        new ByteArrayInputStream(bytes.toByteArray())).readObject();
  }

  private TaskCommitMessage runTask(StreamingBatch batch, int number, String partition, int length)
      throws Exception {
    StreamingBatch task = copy(batch);
    TaskAttemptContext context = task(number, 0);
    task.setupTask(context);
    write(task.newTaskTempFile(context, Option.apply(partition), SPEC), bytes(length));
    return task.commitTask(context);
  }

  private List<String> tokens() {
    return daemon.calls(SetupJobRequest.class).stream()
        .map(request -> request.getJob().getTokens(0)).collect(Collectors.toList());
  }

  @Test
  void filesArePublishedAndThenLoggedWithTheirSizes() throws Exception {
    StreamingBatch batch = setUp(7);
    TaskCommitMessage first = runTask(batch, 0, "p=a%20b", 1000);
    TaskCommitMessage second = runTask(batch, 1, "p=c", 2000);
    batch.commitJob(job(), messages(first, second).iterator(), files -> {
      assertEquals(2, daemon.only(CommitJobRequest.class).getExactWinners().getAttemptsCount());
      logged.addAll(files);
    });

    String token = tokens().get(0);
    assertEquals(8, UUID.fromString(token).version());
    assertEquals(2, UUID.fromString(token).variant());
    List<String> expected = Arrays.asList(
        DESTINATION + "/p=a%20b/part-00000-UUID-c000.snappy.parquet 1000",
        DESTINATION + "/p=c/part-00001-UUID-c000.snappy.parquet 2000");
    assertEquals(expected, logged.stream()
        .map(file -> file.getPath() + " " + file.getLen())
        .map(file -> file.replaceAll("[0-9a-f-]{36}-c000", "UUID-c000"))
        .collect(Collectors.toList()));
  }

  /** A query has one configuration for all its batches, and the sink's log lies at its destination. */
  @Test
  void batchOnlyAddsFilesWhateverTheSessionSays() throws Exception {
    conf.set(ConfKeys.JOB_TOKEN, "nightly");
    conf.set(ConfKeys.CONFLICT_MODE, "replace");
    setUp(0);
    JobOptions options = daemon.only(SetupJobRequest.class).getOptions();
    assertEquals(ConflictMode.CONFLICT_MODE_APPEND, options.getConflictMode());
    assertTrue(options.getSkipSuccessMarker());
    assertNotEquals("nightly", tokens().get(0));
  }

  @Test
  void namesDifferByQueryDestinationAndBatch() throws Exception {
    setUp(1);
    setUp(2);
    setUp("another", DESTINATION.toString(), 1);
    setUp(QUERY, "s3a://bucket/other", 1);
    assertEquals(4, new HashSet<>(tokens()).size());
    setUp(QUERY, DESTINATION + "/", 1);
    assertEquals(tokens().get(0), tokens().get(4));
  }

  @Test
  void runBeforeIsEndedAndItsFilesAreKept() throws Exception {
    setUp(3);
    String died = tokens().get(0);
    File table = new File(folder, "table/p=1");
    assertTrue(table.mkdirs());
    File old = new File(table, "part-00000-" + died + "-c000.snappy.parquet");
    File others = new File(table, "part-00000-" + WRITE + "-c000.snappy.parquet");
    Files.write(old.toPath(), bytes(10));
    Files.write(others.toPath(), bytes(10));

    daemon.published = true;
    daemon.failNext("SetupJob", Status.Code.FAILED_PRECONDITION, "JOB_COMMITTED", 0);
    StreamingBatch again = setUp(3);
    AbortJobRequest abort = daemon.only(AbortJobRequest.class);
    assertEquals(died, abort.getJob().getTokens(0));
    assertEquals(AbortScope.ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS, abort.getScope());
    assertTrue(abort.getPartialIsPublished());
    assertNotEquals(died, tokens().get(2));

    TaskCommitMessage commit = runTask(again, 0, "p=1", 20);
    again.commitJob(job(), messages(commit).iterator(), logged::addAll);
    assertTrue(old.exists());
    assertTrue(others.exists());
  }

  @Test
  void batchWhoseTokenIsFreeAgainGetsNewFileNames() throws Exception {
    for (int run = 0; run < 2; run++) {
      StreamingBatch batch = setUp(3);
      batch.commitJob(job(), messages(runTask(batch, 0, "p=1", 20)).iterator(), logged::addAll);
    }
    assertEquals(tokens().get(0), tokens().get(1));
    assertNotEquals(logged.get(0).getPath(), logged.get(1).getPath());
  }

  @Test
  void fileThatTheLogWouldNotListFailsTheTask() throws Exception {
    StreamingBatch task = copy(setUp(4));
    TaskAttemptContext context = task(0, 0);
    task.setupTask(context);
    write(task.newTaskTempFile(context, Option.empty(), SPEC) + ".gz", bytes(10));
    assertTrue(assertThrows(IOException.class, () -> task.commitTask(context)).getMessage()
        .contains("would not list"));
    task.abortTask(context);
  }

  @Test
  void onlyTheLastOfSeveralAbortedRunsIsEndedAgain() throws Exception {
    daemon.failNext("SetupJob", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    daemon.failNext("SetupJob", Status.Code.ALREADY_EXISTS, "JOB_EXISTS", 0);
    daemon.failNext("SetupJob", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    StreamingBatch batch = setUp(3);
    assertEquals(4, new HashSet<>(tokens()).size());
    // The first was looked at by the second.
    assertEquals(tokens().subList(1, 3), daemon.calls(AbortJobRequest.class).stream()
        .map(request -> request.getJob().getTokens(0)).collect(Collectors.toList()));
    batch.commitJob(job(), messages().iterator(), logged::addAll);
    assertEquals(0, logged.size());
  }

  @Test
  void otherRefusalsFailTheBatch() {
    daemon.failNext("SetupJob", Status.Code.PERMISSION_DENIED, "OUTSIDE_ROOTS", 0);
    assertThrows(IOException.class, () -> setUp(3));
    assertEquals(0, daemon.calls(AbortJobRequest.class).size());
  }
}

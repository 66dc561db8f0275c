package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.mapred.BridgeOutputCommitter;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileOutputCommitter;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.JobContext;
import org.apache.hadoop.mapred.JobContextImpl;
import org.apache.hadoop.mapred.TaskAttemptContext;
import org.apache.hadoop.mapred.TaskAttemptContextImpl;
import org.apache.hadoop.mapred.TaskAttemptID;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs of the mapred API that rely on details of Hadoop's committer. */
class MapredProgramsTest extends Fixture {
  @TempDir
  File folder;
  private JobConf job;
  private Path disk;

  @BeforeEach
  void configure() {
    job = (JobConf) conf;
    job.unset(JobTokens.SPARK_WRITE_UUID);
    job.set("commitbridge.job.token", uuid);
    job.set(MRJobConfig.MAPREDUCE_JOB_DIR, "/staging");
    job.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    job.setBoolean("fs.s3a.impl.disable.cache", true);
    job.setOutputCommitter(BridgeOutputCommitter.class);
    LocalStoreFileSystem.folder = folder;
    disk = new Path(new File(folder, "out").toURI());
  }

  private JobContext jobContext() {
    return new JobContextImpl(job, attemptId(0, 0).getJobID());
  }

  private FileOutputCommitter setUpJob(Path output) throws IOException {
    FileOutputFormat.setOutputPath(job, output);
    FileOutputCommitter master = new BridgeOutputCommitter();
    master.setupJob(jobContext());
    return master;
  }

  /** A map attempt, set up as Hadoop's Task does it. */
  private final class Attempt {
    private final JobConf own = new JobConf(job);
    private final FileOutputCommitter committer = new BridgeOutputCommitter();
    private final TaskAttemptContext context;

    Attempt(int task, int number) throws IOException {
      context = new TaskAttemptContextImpl(own, TaskAttemptID.downgrade(attemptId(task, number)));
      own.set(MRJobConfig.TASK_ATTEMPT_ID, context.getTaskAttemptID().toString());
      FileOutputFormat.setWorkOutputPath(own, committer.getTaskAttemptPath(context));
      committer.setupTask(context);
    }

    Path chooseDirectory(Path parent) {
      Path directory = new Path(parent, "_" + context.getTaskAttemptID());
      FileOutputFormat.setWorkOutputPath(own, directory);
      return directory;
    }

    /** Writes as an output format does. */
    Attempt writeOutput(String name, int size) throws IOException {
      write(FileOutputFormat.getTaskOutputPath(own, name).getParent(), name, bytes(size));
      return this;
    }

    /** Writes as an output format does that gets a copy of the JobConf with this work directory. */
    Attempt writeWithCopy(Path directory, String name) throws IOException {
      JobConf copy = new JobConf(own);
      FileOutputFormat.setWorkOutputPath(copy, directory);
      write(FileOutputFormat.getTaskOutputPath(copy, name).getParent(), name, bytes(1));
      return this;
    }

    Path work() {
      return FileOutputFormat.getWorkOutputPath(own);
    }

    Attempt pointAt(Path directory) {
      FileOutputFormat.setWorkOutputPath(own, directory);
      return this;
    }

    void commit() throws IOException {
      if (committer.needsTaskCommit(context)) {
        committer.commitTask(context);
      }
    }
  }

  private List<String> filesOnDisk() throws IOException {
    return Arrays.stream(FileSystem.getLocal(job).listStatus(disk))
        .map(file -> file.getPath().getName() + (file.isFile() ? ":" + file.getLen() : ""))
        .sorted().collect(Collectors.toList());
  }

  @Test
  void chosenWorkDirectoryIsCommittedOnDisk() throws Exception {
    FileOutputCommitter master = setUpJob(disk);
    Attempt attempt = new Attempt(0, 0);
    write(attempt.chooseDirectory(new Path(disk, "_temporary")), "side", bytes(2));
    attempt.writeOutput("part", 1).commit();
    assertEquals(Collections.singletonList("_temporary"), filesOnDisk(), "algorithm 1 applies");
    master.commitJob(jobContext());
    assertEquals(Arrays.asList("_SUCCESS:0", "part:1", "side:2"), filesOnDisk());
  }

  @Test
  void programFindsItsFilesInTheWorkDirectoryThatItChose() throws Exception {
    for (Path output : Arrays.asList(disk, DESTINATION)) {
      setUpJob(output);
      Attempt attempt = new Attempt(0, 0);
      Path work = attempt.chooseDirectory(new Path(output, "_temporary"));
      attempt.writeOutput("part", 1);
      assertTrue(fileSystem(output).rename(new Path(work, "part"), new Path(output, "moved")));
      attempt.commit();
      assertEquals(1, fileSystem(output).getFileStatus(new Path(output, "moved")).getLen());
    }
    assertEquals(Collections.emptyList(), daemon.openedUris());
  }

  @Test
  void chosenWorkDirectoryIsCommittedOnStore() throws Exception {
    setUpJob(DESTINATION);
    Attempt attempt = new Attempt(0, 0);
    Path work = attempt.chooseDirectory(new Path("s3a://bucket/scratch"));
    write(work, "side", bytes(2));
    attempt.writeOutput("part", 1).commit();
    assertEquals(2, daemon.openedUris().size());
    assertArrayEquals(bytes(1), store.bytes(daemon.uploadOf(DESTINATION + "/part")));
    assertArrayEquals(bytes(2), store.bytes(daemon.uploadOf(DESTINATION + "/side")));
    assertEquals(0, new File(folder, "scratch").list().length);
  }

  @Test
  void filesInWorkDirectoryThatAttemptsMayShareFailTheTask() throws Exception {
    setUpJob(DESTINATION);
    Attempt attempt = new Attempt(0, 0);
    Path shared = new Path("s3a://bucket/scratch");
    FileOutputFormat.setWorkOutputPath(attempt.own, shared);
    write(shared, "side", bytes(2));
    IOException error = assertThrows(IOException.class, attempt::commit);
    assertTrue(error.getMessage().contains("Put the attempt's ID into"), error.getMessage());
    attempt.committer.abortTask(attempt.context);
    assertTrue(new File(folder, "scratch/side").exists());
  }

  private List<String> published() {
    return daemon.openedUris().stream().map(uri -> uri.replace(DESTINATION + "/", "")).sorted()
        .collect(Collectors.toList());
  }

  @Test
  void copyOfTheJobConfMovesFilesToItsWorkDirectory() throws Exception {
    setUpJob(DESTINATION);
    Attempt attempt = new Attempt(0, 0).writeOutput("part", 1);
    Path work = attempt.work();
    attempt.writeWithCopy(new Path(work, "_rejects"), "bad")
        .writeWithCopy(new Path(work.toUri().getPath(), "_bare"), "bad")
        .writeWithCopy(new Path("s3a://bucket/rejects"), "outside").commit();
    assertEquals(Arrays.asList("_bare/bad", "_rejects/bad", "part"), published());
    assertEquals(Collections.singletonList("rejects"), Arrays.asList(folder.list()));
    assertTrue(new File(folder, "rejects/outside").isFile());
  }

  @Test
  void subdirectoryInTheTasksOwnJobConfCountsOnlyIfTheChangeIsUndone() throws Exception {
    setUpJob(DESTINATION);
    Attempt undone = new Attempt(0, 0);
    Path work = undone.work();
    undone.pointAt(new Path(work, "_rejects")).writeOutput("bad", 1).pointAt(work).commit();
    Attempt kept = new Attempt(1, 0);
    kept.pointAt(new Path(kept.work(), "sub")).writeOutput("part", 1).commit();
    assertEquals(Arrays.asList("_rejects/bad", "part"), published());
    assertFalse(new File(folder, "table/_temporary").exists());
  }

  @Test
  void sharedDirectoryInTheTasksOwnJobConfFailsTheTaskIfTheChangeIsUndone() throws Exception {
    setUpJob(DESTINATION);
    Path shared = new Path("s3a://bucket/rejects");
    new Attempt(0, 0).pointAt(shared).writeOutput("part", 1).commit();
    assertEquals(Collections.singletonList("part"), published());
    Attempt undone = new Attempt(1, 0);
    Path work = undone.work();
    undone.pointAt(shared).writeOutput("bad", 1).pointAt(work);
    IOException error = assertThrows(IOException.class, undone::commit);
    assertTrue(error.getMessage().contains("in a copy of the JobConf"), error.getMessage());
    undone.committer.abortTask(undone.context);
  }

  /** On YARN, the reducer's API selects the job's committer. */
  @Test
  void filesOfOldMappersSurviveTheCommitOfTheNewApiOnDisk() throws Exception {
    job.setNumReduceTasks(1);
    job.setUseNewReducer(true);
    job.setInt("mapreduce.fileoutputcommitter.algorithm.version", 2);
    FileOutputFormat.setOutputPath(job, disk);
    OutputCommitter master =
        new org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter(disk, task(0, 0));
    master.setupJob(jobContext());
    new Attempt(0, 0).writeOutput("side", 1).commit();
    master.commitJob(jobContext());
    assertEquals(Arrays.asList("_SUCCESS:0", "side:1"), filesOnDisk());
  }

  @Test
  void mixedJobKeepsAlgorithmOneIfTheOldApiCommitsIt() throws Exception {
    job.setNumReduceTasks(1);
    job.setUseNewMapper(true);
    setUpJob(disk);
    new Attempt(0, 0).writeOutput("part", 1).commit();
    assertEquals(Collections.singletonList("_temporary"), filesOnDisk());
  }

  @Test
  void restartedMasterKeepsTheFilesOfMapsOnDisk() throws Exception {
    job.setNumReduceTasks(1);
    job.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 1);
    setUpJob(disk);
    new Attempt(0, 0).writeOutput("kept", 1).commit();
    new Attempt(1, 0).writeOutput("repeated", 2).commit();
    job.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 2);
    FileOutputCommitter master = setUpJob(disk);
    new Attempt(1, 1000).writeOutput("repeated", 3).commit();
    master.commitJob(jobContext());
    assertEquals(Arrays.asList("_SUCCESS:0", "kept:1", "repeated:3"), filesOnDisk());
  }

  @Test
  void jobWithReducersRunsAllTasksAgainIfTheDaemonCannotRecoverMaps() throws Exception {
    FileOutputFormat.setOutputPath(job, DESTINATION);
    job.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 2);
    job.setNumReduceTasks(0);
    assertTrue(new BridgeOutputCommitter().isRecoverySupported(jobContext()));
    job.setNumReduceTasks(1);
    assertFalse(new BridgeOutputCommitter().isRecoverySupported(jobContext()));
  }

  @Test
  void streamingScriptGetsLocalDirectoryWhoseFilesAreCommitted() throws Exception {
    job.set("stream.map.streamprocessor", "script");
    job.set("stream.addenvironment", "GIVEN=1");
    setUpJob(DESTINATION);
    Attempt attempt = new Attempt(0, 0);
    String environment = attempt.own.get("stream.addenvironment");
    assertTrue(environment.matches("mapreduce_task_output_dir=file:.* GIVEN=1"), environment);
    Path directory = new Path(environment.split("[= ]")[1]);
    write(directory, "deep/side", bytes(2));
    attempt.commit();
    assertEquals(Collections.singletonList(DESTINATION + "/deep/side"), daemon.openedUris());
    assertFalse(fileSystem(directory).exists(directory));
  }

  @Test
  void outputDirectoryIsCreatedOnlyForAStreamingJob() throws Exception {
    File output = new File(folder, "table");
    setUpJob(DESTINATION);
    assertFalse(output.exists());
    job.set("stream.reduce.streamprocessor", "script");
    FileOutputCommitter master = setUpJob(DESTINATION);
    assertTrue(output.isDirectory());
    master.abortJob(jobContext(), 3);
    assertFalse(output.exists());
  }

  @Test
  void secretInTheOutputUriReachesNeitherTheDaemonNorTheError() {
    for (String output : Arrays.asList("oss://key:hunter2@b/out", "s3a://key:hun/ter2@b/out")) {
      job.set("mapreduce.output.fileoutputformat.outputdir", output);
      FileOutputCommitter master = new BridgeOutputCommitter();
      String error =
          assertThrows(IOException.class, () -> master.setupJob(jobContext())).getMessage();
      assertTrue(error.contains("credentials in its URI") && !error.contains("ter2"), error);
      assertThrows(IOException.class, () -> master.abortJob(jobContext(), 3));
      assertThrows(IOException.class,
          () -> new io.commitbridge.BridgeOutputCommitter(new Path(output), task(0, 0)));
    }
    assertEquals(Collections.emptyList(), daemon.calls);
  }
}

package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import io.grpc.Context;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobStatus;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.LazyOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the jar tells the daemon about a job that MapReduce runs. */
class MapReduceJobsTest extends Fixture {
  /** A format that appends to an existing directory. */
  public static final class Appending extends TextOutputFormat<Object, Object> {
    @Override
    public void checkOutputSpecs(JobContext job) {}
  }

  @BeforeEach
  void submit() {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
    conf.set(MRJobConfig.MAPREDUCE_JOB_DIR, "/staging");
    conf.set(FileOutputFormat.OUTDIR, DESTINATION.toString());
    conf.setInt(MRJobConfig.NUM_REDUCES, 1);
    conf.setBoolean("mapred.reducer.new-api", true);
  }

  private SetupJobRequest described() {
    SetupJobRequest.Builder request = SetupJobRequest.newBuilder();
    MapReduceJobs.describe(conf, DESTINATION, request);
    return request.build();
  }

  @Test
  void destinationWasAbsentOnlyIfFileOutputFormatHasCheckedIt() {
    assertTrue(described().getDestinationWasAbsent());
    conf.set(MRJobConfig.OUTPUT_FORMAT_CLASS_ATTR, LazyOutputFormat.class.getName());
    conf.set(LazyOutputFormat.OUTPUT_FORMAT, TextOutputFormat.class.getName());
    assertTrue(described().getDestinationWasAbsent());
    conf.set(LazyOutputFormat.OUTPUT_FORMAT, Appending.class.getName());
    assertFalse(described().getDestinationWasAbsent());
    conf.set(MRJobConfig.OUTPUT_FORMAT_CLASS_ATTR, Appending.class.getName());
    assertFalse(described().getDestinationWasAbsent());
    conf.setBoolean("mapred.reducer.new-api", false);
    assertTrue(described().getDestinationWasAbsent());
    conf.set(FileOutputFormat.OUTDIR, DESTINATION + "-main");
    assertFalse(described().getDestinationWasAbsent());
    assertTrue(described().getRefuseOverlappingRuns());
  }

  @Test
  void otherEnginesReportNothingEvenIfMapReduceLaunchedThem() {
    conf.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 2);
    assertEquals("m-", described().getSkippedTaskPrefix());
    conf.set(JobTokens.TEZ_COMMITTER_UUID, "dag_1_1_1");
    assertEquals(SetupJobRequest.getDefaultInstance(), described());
    conf.unset(JobTokens.TEZ_COMMITTER_UUID);
    conf.set(JobTokens.SPARK_WRITE_UUID, uuid);
    assertEquals(SetupJobRequest.getDefaultInstance(), described());
  }

  @Test
  void setupThatRecoversMapsHasTheTimeLimitOfJobCommits() throws Exception {
    conf.set(ConfKeys.COMMIT_JOB_TIMEOUT, "2h");
    AtomicLong hours = new AtomicLong();
    for (int jobAttempt = 1; jobAttempt <= 2; jobAttempt++) {
      conf.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, jobAttempt);
      daemon.onNext("SetupJob",
          request -> hours.set(Context.current().getDeadline().timeRemaining(TimeUnit.HOURS)));
      committer(task(0, 0)).setupJob(job("job_20260101_0007"));
      assertEquals(jobAttempt == 2, hours.get() > 0, "job attempt " + jobAttempt);
    }
  }

  @Test
  void setupFailsIfTheMasterKeepsMapsWhoseFilesWereNotRecovered() throws Exception {
    conf.setInt(MRJobConfig.APPLICATION_ATTEMPT_ID, 2);
    daemon.expectsToRecoverSkippedTasks = true;
    JobContext job = job("job_20260101_0007");
    BridgeOutputCommitter master = committer(task(0, 0));
    assertTrue(master.isRecoverySupported(job));
    String error = assertThrows(IOException.class, () -> master.setupJob(job)).getMessage();
    assertTrue(error.contains("did not recover their files"), error);
    // An application master that finds no history aborts first, and runs all maps again.
    master.abortJob(job, JobStatus.State.FAILED);
    master.setupJob(job);
  }
}

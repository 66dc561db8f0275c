package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.util.List;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.junit.jupiter.api.Test;

/** The calls of Beam's HadoopFormatIO, in which each task calls setupJob on its own committer. */
class BeamCallsTest extends Fixture {
  private SetupJobRequest setUpJob(String configuredId, String jobId) throws IOException {
    conf.unset(JobTokens.SPARK_WRITE_UUID);
    conf.set(MRJobConfig.ID, configuredId);
    committer(task(0, 0)).setupJob(job(jobId));
    List<SetupJobRequest> setups = daemon.calls(SetupJobRequest.class);
    return setups.get(setups.size() - 1);
  }

  @Test
  void secondTaskReplaysTheSetup() throws IOException {
    assertEquals(setUpJob("run", "job_run_0001"), setUpJob("run", "job_run_0001"));
  }

  @Test
  void twoMapReduceDriversWithOneJobIdStayDifferent() throws IOException {
    assertNotEquals(setUpJob("job_1_0001", "job_1_0001").getSetupId(),
        setUpJob("job_1_0001", "job_1_0001").getSetupId());
  }
}

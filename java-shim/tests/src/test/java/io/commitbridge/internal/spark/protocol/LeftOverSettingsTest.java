package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeCommitterFactory;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.grpc.Status;
import java.io.IOException;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The settings of S3A's committers, in a job that has chosen Commitbridge without the plugin. */
class LeftOverSettingsTest extends ProtocolFixture {
  @BeforeEach
  void leaveKeys() {
    conf.set("mapreduce.outputcommitter.factory.scheme.s3a",
        "io.commitbridge.BridgeCommitterFactory");
    conf.set("fs.s3a.committer.name", "directory");
    conf.set("fs.s3a.committer.staging.conflict-mode", "replace");
  }

  private JobOptions options() {
    return daemon.only(SetupJobRequest.class).getOptions();
  }

  private OutputCommitter fromFactory() throws IOException {
    return new BridgeCommitterFactory().createOutputCommitter(DESTINATION, task(0, 0));
  }

  @Test
  void appendFailsWhereThePartitionedCommitterWouldReplace() {
    conf.set("fs.s3a.committer.name", "partitioned");
    setUpJob();
    assertEquals(ConflictMode.CONFLICT_MODE_FAIL, options().getConflictMode());
    assertEquals(ConflictScope.CONFLICT_SCOPE_PARTITIONS, options().getConflictScope());
  }

  @Test
  void keyedAppendIsNotGuarded() {
    conf.set(ConfKeys.JOB_IDEMPOTENCY_KEY, "night-1");
    setUpJob();
    assertEquals(ConflictMode.CONFLICT_MODE_APPEND, options().getConflictMode());
  }

  @Test
  void jobOfTheFactoryIsGuardedAndItsErrorNamesTheSetting() throws Exception {
    OutputCommitter committer = fromFactory();
    committer.setupJob(job());
    assertEquals(ConflictMode.CONFLICT_MODE_FAIL, options().getConflictMode());
    daemon.failNext("CommitJob", Status.Code.ALREADY_EXISTS, "DESTINATION_EXISTS", 0);
    String error = assertThrows(IOException.class, () -> committer.commitJob(job())).getMessage();
    assertTrue(error.matches(".*staging.conflict-mode=replace.*conflict-mode=append.*"), error);
  }

  @Test
  void jobOfAFormatWithItsOwnCommitterIgnoresTheSettings() throws Exception {
    committer(task(0, 0)).setupJob(job());
    assertEquals(ConflictMode.CONFLICT_MODE_APPEND, options().getConflictMode());
    assertFalse(new Settings(conf).uniqueFilenames);
  }

  @Test
  void factoryGivesUniqueNamesOnlyWhereTheStagingCommitterWould() throws Exception {
    conf.set("fs.s3a.committer.staging.unique-filenames", "false");
    fromFactory();
    conf.unset("fs.s3a.committer.staging.unique-filenames");
    conf.set("fs.s3a.committer.name", "magic");
    fromFactory();
    assertFalse(new Settings(conf).uniqueFilenames);
    conf.set("fs.s3a.committer.name", "directory");
    fromFactory();
    assertTrue(new Settings(conf).uniqueFilenames);
    conf.setBoolean(ConfKeys.UNIQUE_FILENAMES, false);
    fromFactory();
    assertFalse(new Settings(conf).uniqueFilenames);
  }
}

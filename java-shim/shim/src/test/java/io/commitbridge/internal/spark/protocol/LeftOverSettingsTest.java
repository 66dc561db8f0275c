package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.engine.StagingCommitter;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.LoggedLines;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The settings of S3A's committers, in a job that has chosen Commitbridge without the plugin. */
class LeftOverSettingsTest extends ProtocolFixture {
  /** A bucket that has only the directory {@code /old}. */
  public static final class Bucket extends RawLocalFileSystem {
    @Override
    public boolean exists(Path path) {
      return path.getName().equals("old");
    }
  }

  @BeforeEach
  void leaveKeys() {
    conf.set("mapreduce.outputcommitter.factory.scheme.s3a",
        "io.commitbridge.BridgeCommitterFactory");
    conf.set("fs.s3a.committer.staging.conflict-mode", "replace");
  }

  @Test
  void anAppendGoesOnWithOneWarning() throws Exception {
    conf.set("fs.s3a.committer.name", "partitioned");
    List<String> log = LoggedLines.of(this::setUpJob);
    assertEquals(ConflictMode.CONFLICT_MODE_APPEND,
        daemon.only(SetupJobRequest.class).getOptions().getConflictMode());
    assertEquals(1, log.size(), log.toString());
    assertTrue(log.get(0).matches(".*conflict-mode=replace.*\"dynamic\".*"), log.get(0));
    assertEquals(Collections.emptyList(), LoggedLines.of(this::setUpJob));
  }

  @Test
  void theRuleDoesNotConcernAKeyedAppend() {
    conf.set("fs.s3a.committer.name", "directory");
    conf.set("fs.s3a.committer.staging.conflict-mode", "fail");
    conf.set(ConfKeys.JOB_IDEMPOTENCY_KEY, "night-1");
    assertNull(StagingCommitter.of(DESTINATION, conf));
  }

  @Test
  void aJobWithoutSaveModeGetsTheWarningOnlyForAnExistingDirectory() throws Exception {
    conf.set("fs.s3a.committer.name", "directory");
    conf.set("fs.s3a.impl", Bucket.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    assertEquals(Collections.emptyList(), logOfSetup("new"));
    assertEquals(1, logOfSetup("old").size());
  }

  private List<String> logOfSetup(String name) throws Exception {
    Path destination = new Path("s3a://bucket/" + name);
    return LoggedLines.of(() -> JobBinding.CONFIGURED.check(destination, conf));
  }
}

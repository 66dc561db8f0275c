package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.ConfKeys;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which S3A settings a write warns about if the plugin started the daemon. */
class S3aWarningsTest {
  private final Configuration conf = new Configuration(false);

  @BeforeEach
  void startDaemonWithKms() {
    conf.set("fs.s3a.encryption.algorithm", "SSE-KMS");
    conf.set("fs.s3a.encryption.key", "first");
    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    S3aSettings.passedToDaemon(conf);
  }

  private List<String> ignored() {
    return S3aSettings.of(new Path("s3a://lake/t"), conf);
  }

  @Test
  void settingsThatTheDaemonGotAreNotNamed() {
    assertEquals(Collections.emptyList(), ignored());
  }

  @Test
  void settingsChangedAfterTheDaemonStartedAreNamed() {
    conf.set("fs.s3a.bucket.lake.encryption.key", "second");
    assertEquals(
        Arrays.asList("fs.s3a.bucket.lake.encryption.key (stores.NAME.encryption.kmsKeyId)"),
        ignored());
  }

  @Test
  void settingsThatTheDaemonLacksAreNamed() {
    conf.set("fs.s3a.object.content.encoding", "gzip");
    S3aSettings.passedToDaemon(conf);
    assertEquals(
        Arrays.asList("fs.s3a.object.content.encoding (commitbridge.object.content-encoding)"),
        ignored());
  }
}

package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class S3aSettingsTest {
  @Test
  void settingsThatTheDaemonHasInItsOwnWayAreNamed() throws IOException {
    Configuration conf = new Configuration(false);
    conf.set("fs.s3a.endpoint", "http://elsewhere");
    conf.set("fs.s3a.requester.pays.enabled", "False");
    assertEquals(Collections.emptyList(), S3aSettings.of(new Path("s3a://b/t"), conf));

    conf.set("fs.s3a.object.content.encoding", "gzip");
    conf.set("fs.s3a.encryption.algorithm", "SSE-KMS");
    conf.set("fs.s3a.bucket.b.create.storage.class", "intelligent_tiering");
    conf.set("fs.s3a.bucket.b.acl.default", "BucketOwnerFullControl");
    assertEquals(Arrays.asList(
        "fs.s3a.bucket.b.create.storage.class (stores.NAME.storageClass)",
        "fs.s3a.object.content.encoding (commitbridge.object.content-encoding)"),
        S3aSettings.of(new Path("s3a://b/t"), conf));
    assertEquals(1, S3aSettings.of(new Path("s3a://other/t"), conf).size());
    assertEquals(Collections.emptyList(), S3aSettings.of(new Path("oss://b/t"), conf));

    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    assertEquals(
        Arrays.asList("fs.s3a.object.content.encoding (commitbridge.object.content-encoding)"),
        S3aSettings.of(new Path("s3a://b/t"), conf));
  }

  @Test
  void aBucketWhoseOldUploadsS3aAbortsIsKnown() {
    Configuration conf = new Configuration(false);
    assertFalse(S3aSettings.purges(new Path("s3a://b/t"), conf));
    conf.set("fs.s3a.multipart.purge", "true");
    conf.set("fs.s3a.bucket.kept.multipart.purge", "false");
    assertTrue(S3aSettings.purges(new Path("s3a://b/t"), conf));
    assertFalse(S3aSettings.purges(new Path("s3a://kept/t"), conf));
    assertFalse(S3aSettings.purges(new Path("oss://b/t"), conf));
  }
}

package io.commitbridge.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LoggedLines;
import java.io.IOException;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

/** The keys and their order are those of JindoSDK's manual. No connector is loaded. */
class JindoSettingsTest extends Fixture {
  private static final String HDFS = "cn-shanghai.oss-dls.aliyuncs.com";
  private static final String PLAIN = "oss-cn-shanghai.aliyuncs.com";

  private boolean isBridged(String authority) {
    return Destination.isBridged("oss://" + authority + "/t", conf);
  }

  private Protection protection(String authority) throws IOException {
    return new Stores(conf, Progress.NONE).protectionOf(new Path("oss://" + authority + "/t"));
  }

  @Test
  void findsOssHdfsInTheUriThenForTheBucketThenForAllBuckets() {
    conf.set("fs.oss.bucket.files.endpoint", "https://" + HDFS);
    conf.set("fs.oss.bucket.objects.endpoint", PLAIN);
    assertFalse(isBridged("files"));
    assertFalse(isBridged("objects." + HDFS));
    assertTrue(isBridged("files." + PLAIN));
    assertTrue(isBridged("oss-dls"));
    conf.set("fs.oss.endpoint", HDFS);
    assertFalse(isBridged("other"));
    assertTrue(isBridged("objects"));
    assertTrue(Destination.isBridged(DESTINATION, conf));
  }

  @Test
  void warnsOnceOfOssHdfsAndRefusesPartitionThere() throws Exception {
    conf.set("fs.oss.endpoint", HDFS);
    assertEquals(1, LoggedLines.of(() -> {
      isBridged(uuid);
      isBridged(uuid);
    }).stream().filter(line -> line.contains("OSS-HDFS")).count());
    assertTrue(assertThrows(IOException.class,
        () -> Destination.requireBridged(new Path("oss://files/p"), conf))
        .getMessage().contains("OSS-HDFS"));
  }

  @Test
  void appliesTheModeKeyAndCipher() throws IOException {
    conf.set("fs.oss.server-side-encryption", "KMS");
    conf.set("fs.oss.server-side-encryption.key", "old");
    assertEquals(Protection.newBuilder().setEncryption("KMS").setKmsKeyId("old").build(),
        protection("lake"));
    conf.set("fs.oss.server-side-encryption-key-id", "team");
    conf.set("fs.oss.server-side-data-encryption", "SM4");
    conf.set("fs.oss.bucket.other.server-side-encryption", "AES256");
    assertEquals(Protection.newBuilder().setEncryption("KMS:SM4").setKmsKeyId("team")
        .addExceptBuckets("other").build(), protection("lake"));
    assertEquals(Protection.newBuilder().setEncryption("AES256").setOnlyBucket("other").build(),
        protection("other." + PLAIN));
  }

  @Test
  void ignoresKeysThatHadoopAliyunIgnores() throws IOException {
    conf.set("fs.oss.impl", "org.apache.hadoop.fs.aliyun.oss.AliyunOSSFileSystem");
    conf.set("fs.oss.bucket.lake.endpoint", HDFS);
    conf.set("fs.oss.server-side-encryption", "KMS");
    assertTrue(isBridged("lake"));
    assertNull(protection("lake"));
  }
}

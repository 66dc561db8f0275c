package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;

/** What a daemon is told, by what S3A is told. */
class RootsTest {
  private final Configuration conf = new Configuration(false);

  private Map<String, String> variables(String destinations) throws IOException {
    conf.set(ConfKeys.DAEMON_ROOTS, destinations);
    return new Roots(conf).variables();
  }

  private static Map<String, String> map(String... pairs) {
    Map<String, String> map = new HashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      map.put(pairs[i], pairs[i + 1]);
    }
    return map;
  }

  @Test
  void awsNeedsNothingButTheRoots() throws IOException {
    conf.set("fs.s3a.endpoint", "s3.eu-west-1.amazonaws.com");
    assertEquals(map(
        "ROOTS", "[{\"uri\":\"s3a://lake/\",\"store\":\"bucket0\",\"staging\":\"auto\"},"
            + "{\"uri\":\"s3://lake/x\",\"store\":\"bucket0\",\"staging\":\"auto\"}]",
        "STORES_BUCKET0_TYPE", "s3",
        "STORES_BUCKET0_REGION", "eu-west-1"), variables("s3a://lake/, s3://lake/x"));
  }

  @Test
  void passesTheStagingRootOn() throws IOException {
    conf.set(ConfKeys.DAEMON_STAGING, " s3a://state/a\"b ");
    assertEquals(
        "[{\"uri\":\"s3a://lake/\",\"store\":\"bucket0\",\"staging\":\"s3a://state/a\\\"b\"}]",
        variables("s3a://lake/").get("ROOTS"));
  }

  @Test
  void eachBucketHasItsOwnSettings() throws IOException {
    conf.set("fs.s3a.endpoint", "minio:9000");
    conf.set("fs.s3a.path.style.access", "true");
    conf.set("fs.s3a.access.key", "key");
    conf.set("fs.s3a.secret.key", "secret");
    conf.set("fs.s3a.bucket.other.endpoint", "s3.amazonaws.com");
    conf.set("fs.s3a.bucket.other.endpoint.region", "us-west-2");
    conf.set("fs.s3a.bucket.other.access.key", "another");
    assertEquals(map(
        "ROOTS", "[{\"uri\":\"s3a://lake/\",\"store\":\"bucket0\",\"staging\":\"auto\"},"
            + "{\"uri\":\"s3a://other/\",\"store\":\"bucket1\",\"staging\":\"auto\"}]",
        "STORES_BUCKET0_TYPE", "s3",
        "STORES_BUCKET0_ENDPOINT", "https://minio:9000",
        "STORES_BUCKET0_PATH_STYLE", "true",
        "STORES_BUCKET0_CREDENTIALS_ACCESS_KEY_ID", "key",
        "STORES_BUCKET0_CREDENTIALS_SECRET_ACCESS_KEY", "secret",
        "STORES_BUCKET1_TYPE", "s3",
        "STORES_BUCKET1_REGION", "us-west-2",
        "STORES_BUCKET1_CREDENTIALS_ACCESS_KEY_ID", "another",
        "STORES_BUCKET1_CREDENTIALS_SECRET_ACCESS_KEY", "secret"),
        variables("s3a://lake/,s3a://other/"));
  }

  @Test
  void objectsAreMadeAsS3aMakesThem() throws IOException {
    conf.set("fs.s3a.encryption.algorithm", "SSE-KMS");
    conf.set("fs.s3a.encryption.key", "arn:aws:kms:eu-west-1:1:key/2");
    conf.set("fs.s3a.create.storage.class", "intelligent_tiering");
    conf.set("fs.s3a.acl.default", "BucketOwnerFullControl");
    conf.set("fs.s3a.requester.pays.enabled", "true");
    Map<String, String> found = variables("s3a://lake/");
    assertEquals("aws:kms", found.get("STORES_BUCKET0_ENCRYPTION_MODE"));
    assertEquals("arn:aws:kms:eu-west-1:1:key/2", found.get("STORES_BUCKET0_ENCRYPTION_KMS_KEY_ID"));
    assertEquals("INTELLIGENT_TIERING", found.get("STORES_BUCKET0_STORAGE_CLASS"));
    assertEquals("bucket-owner-full-control", found.get("STORES_BUCKET0_ACL"));
    assertEquals("true", found.get("STORES_BUCKET0_REQUESTER_PAYS"));
  }

  @Test
  void whatTheDaemonCannotDoIsRefused() {
    conf.set("fs.s3a.encryption.algorithm", "SSE-C");
    assertTrue(refusal("s3a://lake/").contains("fs.s3a.encryption.algorithm is SSE-C"));
    assertTrue(refusal("").contains(ConfKeys.DAEMON_ROOTS));
    assertTrue(refusal("hdfs://lake/").contains("'hdfs://lake/'"));
    assertTrue(refusal("s3a://lake/\"").contains("not an S3 URI"));
  }

  @Test
  void booleansAreReadAsHadoopReadsThem() throws IOException {
    conf.set("fs.s3a.endpoint", "127.0.0.1:9000");
    conf.set("fs.s3a.path.style.access", "True");
    conf.set("fs.s3a.bucket.lake.connection.ssl.enabled", " FALSE ");
    conf.set("fs.s3a.requester.pays.enabled", "yes");
    assertEquals(map("TYPE", "s3", "ENDPOINT", "http://127.0.0.1:9000", "PATH_STYLE", "true"),
        S3aStore.of("lake", conf));
  }

  @Test
  void aWriteElsewhereDoesNotChangeTheSettingsOfAnOpenedBucket() throws IOException {
    conf.set(ConfKeys.DAEMON_ROOTS, "s3a://lake/,s3a://other/");
    Roots roots = new Roots(conf);
    conf.set("fs.s3a.endpoint.region", "first");
    roots.update(Collections.singletonMap("lake", conf), null);
    conf.set("fs.s3a.endpoint.region", "second");
    roots.update(Collections.emptyMap(), conf);
    conf.set("fs.s3a.bucket.other.encryption.algorithm", "SSE-C");
    roots.update(Collections.emptyMap(), conf);
    assertEquals("first", roots.variables().get("STORES_BUCKET0_REGION"));
    assertEquals("second", roots.variables().get("STORES_BUCKET1_REGION"));
  }

  private String refusal(String destinations) {
    return assertThrows(CommitbridgeException.class, () -> variables(destinations)).getMessage();
  }
}

package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessWarningsTest {
  private static final String PROVIDER = "fs.s3a.bucket.b.aws.credentials.provider";
  private static final String S3A = "org.apache.hadoop.fs.s3a.";

  private final Configuration conf = new Configuration();
  private final Map<String, String> environment = new HashMap<>();

  private String warnings(String bucket) throws IOException {
    return String.join("\n", AccessWarnings.of(new Path(bucket + "/t"), conf));
  }

  private boolean needsProviders() throws IOException {
    return AccessWarnings.needsProviders(new S3aBucket("b", conf), environment);
  }

  @Test
  void acceptsTheDefaultProvidersWithAnySourceOfCredentials() throws IOException {
    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    assertFalse(needsProviders());
    environment.put("AWS_ACCESS_KEY_ID", "exported");
    assertFalse(needsProviders());
    conf.set("fs.s3a.access.key", "configured");
    assertFalse(needsProviders());
  }

  @Test
  void followsCustomProviderUnlessTheKeysComeFirst() throws IOException {
    conf.set(PROVIDER, S3A + "SimpleAWSCredentialsProvider, com.example.Vault");
    assertTrue(needsProviders());
    conf.set("fs.s3a.access.key", "configured");
    assertFalse(needsProviders());
    conf.set(PROVIDER, "com.example.Vault");
    assertTrue(needsProviders());
  }

  @ParameterizedTest
  @ValueSource(strings = {"fs.s3.authorization.roleMapping", "fs.s3.credentialsResolverClass"})
  void refusesThePluginsDaemonIfEmrfsHasItsOwnIdentity(String key) throws IOException {
    Path table = new Path("s3://b/t");
    conf.set("fs.s3.impl", "com.amazon.ws.emr.hadoop.fs.EmrFileSystem");
    conf.set(key, "set");
    AccessWarnings.warn(table, conf);
    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    IOException refusal = assertThrows(IOException.class, () -> AccessWarnings.warn(table, conf));
    assertTrue(refusal.getMessage().contains(key));
  }

  @Test
  void followsOtherSettingsThatChangeTheIdentity() throws IOException {
    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    conf.set(PROVIDER, S3A + "auth.IAMInstanceCredentialsProvider");
    assertFalse(needsProviders());
    environment.put("AWS_ACCESS_KEY_ID", "exported");
    assertTrue(needsProviders());
    conf.set(PROVIDER, S3A + "auth.AssumedRoleCredentialProvider");
    conf.set("fs.s3a.assumed.role.arn", "role");
    assertFalse(needsProviders());
    conf.set("fs.s3a.assumed.role.credentials.provider", "com.example.Vault");
    assertTrue(needsProviders());
    conf.set("fs.s3a.access.key", "configured");
    assertTrue(needsProviders());
    conf.unset(PROVIDER);
    conf.set("fs.s3a.delegation.token.binding", "com.example.Binding");
    assertTrue(needsProviders());
  }

  @Test
  void namesRangerForTheBucketsThatItGuards() throws IOException {
    conf.set("fs.oss.bucket.b.authorization.method", "ranger");
    assertTrue(warnings("oss://b").contains("Ranger"));
    assertEquals("", warnings("oss://other"));
  }

  @Test
  void namesUnknownEncryptionSettingsOfTheDestinationWithoutTheirValues() throws IOException {
    String azure = "abfss://c@kms.dfs.core.invalid";
    String[][] rows = {
      {"s3a://b", "fs.s3a.encryption.bucket-key", "fs.s3a.bucket.b.encryption.key"},
      {"s3a://kms", "fs.s3a.bucket.kms.sse.type", "fs.s3a.bucket.kms.endpoint"},
      {"s3://b", "fs.s3.sse.type", "fs.s3a.bucket.other.sse.type"},
      {"oss://b.invalid", "fs.oss.bucket.b.cse.key", "fs.oss.server-side-encryption"},
      {"oss://b", "fs.oss.server-side-data-encryption", "fs.oss.classes"},
      {"gs://b", "fs.gs.kms.key", "fs.oss.kms.key"},
      {azure, "fs.azure.encryption.scope", "fs.azure.account.key.kms.dfs.core.invalid"}};
    for (String[] row : rows) {
      conf.clear();
      conf.set(row[2], "hush");
      conf.set(row[1], "false");
      assertEquals("", warnings(row[0]));
      conf.set(row[1], "hush");
      String text = warnings(row[0]);
      assertTrue(text.contains(row[1]) && !text.contains("hush"), row[1]);
    }
  }
}

package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.alias.CredentialProvider;
import org.apache.hadoop.security.alias.CredentialProviderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The application's daemon gets the settings that S3A would use for the bucket. */
class S3aStoreTest {
  private final Configuration conf = new Configuration(false);

  private String variable(String name) throws IOException {
    return S3aStore.of("lake", conf).get(name);
  }

  @Test
  void encryptionContextBecomesJson() throws IOException {
    conf.set("fs.s3a.encryption.algorithm", "sse-kms");
    conf.set("fs.s3a.encryption.context", "team = \"é\",\n cost=1");
    assertEquals("{\"cost\":\"1\",\"team\":\"\\u0022\\u00e9\\u0022\"}",
        variable("ENCRYPTION_CONTEXT"));
  }

  @Test
  void invalidEncryptionContextIsRejected() {
    conf.set("fs.s3a.encryption.algorithm", "SSE-KMS");
    conf.set("fs.s3a.encryption.context", "team");
    String message = assertThrows(CommitbridgeException.class, () -> variable("TYPE")).getMessage();
    assertTrue(message.contains("fs.s3a.encryption.context"), message);
  }

  @Test
  void keyAndContextAreIgnoredWithoutKms() throws IOException {
    conf.set("fs.s3a.encryption.key", "unused");
    conf.set("fs.s3a.encryption.context", "team=a");
    assertNull(variable("ENCRYPTION_KMS_KEY_ID"));
    assertNull(variable("ENCRYPTION_CONTEXT"));
  }

  @Test
  void bucketSettingsWinUnderEveryNameThatS3aAccepts() throws IOException {
    conf.set("fs.s3a.encryption.algorithm", "AES256");
    conf.set("fs.s3a.encryption.key", "common");
    conf.set("fs.s3a.bucket.lake.server-side-encryption-algorithm", "SSE-KMS");
    conf.set("fs.s3a.bucket.lake.fs.s3a.encryption.key", "own");
    assertEquals("aws:kms", variable("ENCRYPTION_MODE"));
    assertEquals("own", variable("ENCRYPTION_KMS_KEY_ID"));
  }

  @Test
  void encryptionIsReadFromCredentialProviders(@TempDir Path directory) throws IOException {
    String keystore = "localjceks://file" + directory.resolve("s3a.jceks");
    Configuration writer = new Configuration(false);
    writer.set(CredentialProviderFactory.CREDENTIAL_PROVIDER_PATH, keystore);
    CredentialProvider provider = CredentialProviderFactory.getProviders(writer).get(0);
    provider.createCredentialEntry("fs.s3a.encryption.algorithm", "SSE-KMS".toCharArray());
    provider.createCredentialEntry("fs.s3a.encryption.key", "stored".toCharArray());
    provider.flush();
    conf.set("fs.s3a.bucket.lake.security.credential.provider.path", keystore);
    assertEquals("aws:kms", variable("ENCRYPTION_MODE"));
    assertEquals("stored", variable("ENCRYPTION_KMS_KEY_ID"));
  }

  @Test
  void httpProxyIsPassedOn() throws IOException {
    conf.set("fs.s3a.proxy.host", "proxy.invalid");
    conf.set("fs.s3a.proxy.port", "3128");
    conf.set("fs.s3a.proxy.username", "etl");
    conf.set("fs.s3a.proxy.password", "secret");
    assertEquals("http://proxy.invalid:3128", variable("PROXY_URL"));
    assertEquals("etl", variable("PROXY_USERNAME"));
    assertEquals("secret", variable("PROXY_PASSWORD"));
    conf.set("fs.s3a.bucket.lake.proxy.host", "");
    assertNull(variable("PROXY_URL"));
    assertNull(variable("PROXY_USERNAME"));
  }

  @Test
  void roleIsAssumedOnlyIfS3aAssumesIt() throws IOException {
    conf.set("fs.s3a.assumed.role.arn", "arn:aws:iam::1:role/etl");
    conf.set("fs.s3a.assumed.role.external.id", "id");
    conf.set("fs.s3a.assumed.role.sts.endpoint", "sts.invalid");
    assertNull(variable("CREDENTIALS_STS_ROLE_ARN"));
    conf.set("fs.s3a.aws.credentials.provider",
        "org.apache.hadoop.fs.s3a.auth.AssumedRoleCredentialProvider");
    assertEquals("arn:aws:iam::1:role/etl", variable("CREDENTIALS_STS_ROLE_ARN"));
    assertEquals("id", variable("CREDENTIALS_STS_EXTERNAL_ID"));
    assertEquals("https://sts.invalid", variable("CREDENTIALS_STS_ENDPOINT"));
  }

  @Test
  void emptyBucketSettingSwitchesTheCommonOneOffWithoutS3a() throws IOException {
    conf.set("fs.s3a.encryption.algorithm", "SSE-KMS");
    conf.set("fs.s3a.bucket.lake.encryption.algorithm", "");
    assertNull(variable("ENCRYPTION_MODE"));
  }

  @Test
  void tokenIsKeptIfAnEarlierProviderMayNeedIt() throws IOException {
    conf.set("fs.s3a.aws.credentials.provider",
        "com.example.Vault,org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider");
    conf.set("fs.s3a.session.token", "token");
    conf.set("fs.s3a.access.key", "ASIA1");
    assertEquals("token", variable("CREDENTIALS_SESSION_TOKEN"));
    conf.set("fs.s3a.access.key", "AKIA1");
    assertNull(variable("CREDENTIALS_SESSION_TOKEN"));
  }

  @Test
  void onlyRegionsAreTakenFromAwsHosts() throws IOException {
    String[][] rows = {
      {"s3-accelerate", null, "kept"},
      {"s3-external-1", null, null},
      {"s3-us-gov-west-1", "us-gov-west-1", null},
      {"s3-fips-us-gov-west-1", "us-gov-west-1", "kept"},
      {"s3.dualstack.eu-west-1", "eu-west-1", "kept"},
      {"bucket.vpce-1a-2b.s3.eu-west-1.vpce", "eu-west-1", "kept"}};
    for (String[] row : rows) {
      String host = row[0] + ".amazonaws.com";
      conf.set("fs.s3a.endpoint", host);
      assertEquals(row[1], variable("REGION"), host);
      assertEquals(row[2] == null ? null : "https://" + host, variable("ENDPOINT"));
    }
  }
}

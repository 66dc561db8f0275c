package io.commitbridge.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.engine.AccessWarnings;
import io.commitbridge.internal.engine.ProtectionSettings;
import io.commitbridge.proto.v1.CheckStoreRequest;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.Sighting;
import io.commitbridge.proto.v1.StoreVerdict;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import io.commitbridge.testing.LoggedLines;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoresTest extends Fixture {
  /** A connector without a route to its store. */
  public static final class Unreachable extends LocalStoreFileSystem {
    @Override
    public FileStatus getFileStatus(Path path) throws IOException {
      Retry.sleep(TimeUnit.HOURS.toMillis(1), "The request");
      throw new IOException("The store did not respond");
    }
  }

  /** Has the methods through which S3A reports the encryption of its delegation token. */
  public static final class WithToken extends LocalStoreFileSystem {
    public Object getEncryptionSecrets() {
      return this;
    }

    public String getEncryptionAlgorithm() {
      return getConf().get("token.algorithm");
    }

    public String getEncryptionKey() {
      return "issuer";
    }

    public String getEncryptionContext() {
      return "e30=";
    }
  }

  @BeforeEach
  void useOwnStore(@TempDir File folder) {
    LocalStoreFileSystem.folder = folder;
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    conf.set("fs.s3a.access.key", uuid);
  }

  private void setUpJob() throws IOException {
    committer(task(0, 0)).setupJob(job());
  }

  private void assertRefused(String text) {
    String message = assertThrows(CommitbridgeException.class, this::setUpJob).getMessage();
    assertTrue(message.contains(text), message);
    assertEquals(0, daemon.calls(SetupJobRequest.class).size());
  }

  private long warningsOfTwoJobs() throws Exception {
    return LoggedLines.of(() -> {
      setUpJob();
      setUpJob();
    }).stream().filter(line -> line.contains("Could not verify")).count();
  }

  private List<CheckStoreRequest> checks() {
    return daemon.calls(CheckStoreRequest.class);
  }

  @Test
  void reportsWhatItSeesAndChecksAgainAfterRefusal() throws IOException {
    daemon.witnessKey = "witness";
    daemon.verdict = StoreVerdict.STORE_VERDICT_DIFFERENT;
    assertRefused("different stores");
    assertTrue(new File(LocalStoreFileSystem.folder, "witness").createNewFile());
    assertRefused("different stores");
    conf.set("fs.s3a.impl", "missing.Connector");
    assertRefused("different stores");
    assertEquals(Sighting.SIGHTING_ABSENT, checks().get(1).getSighting());
    assertEquals(Sighting.SIGHTING_PRESENT, checks().get(3).getSighting());
    assertEquals(Sighting.SIGHTING_FAILED, checks().get(5).getSighting());
    conf.setBoolean(ConfKeys.CHECK_STORE, false);
    setUpJob();
  }

  @Test
  void repairsNothingOnAnotherStore() {
    daemon.verdict = StoreVerdict.STORE_VERDICT_DIFFERENT;
    assertTrue(assertThrows(CommitbridgeException.class,
        () -> new Stores(conf, Progress.NONE).repair(DESTINATION))
        .getMessage().contains("different stores"));
  }

  @Test
  void checksOnceUntilTheEndpointChanges() throws Exception {
    assertEquals(0, warningsOfTwoJobs());
    assertEquals(1, checks().size());
    conf.set("fs.s3a.bucket.bucket.endpoint", "http://127.0.0.1:1");
    setUpJob();
    assertEquals(2, checks().size());
  }

  @Test
  void checksAgainWhileTheDirectoryGivesNoEvidence() throws Exception {
    daemon.verdict = StoreVerdict.STORE_VERDICT_UNDECIDED;
    assertEquals(1, warningsOfTwoJobs());
    assertEquals(2, checks().size());
  }

  @Test
  void givesUpOnStoreThatDoesNotRespond() throws IOException {
    daemon.witnessKey = "witness";
    conf.set("fs.s3a.impl", Unreachable.class.getName());
    conf.set(ConfKeys.CONNECT_TIMEOUT, "50ms");
    for (int writes = 0; writes < 5; writes++) {
      new Stores(conf, Progress.NONE).requireSame(DESTINATION);
    }
    assertEquals(3, checks().size());
  }

  @Test
  void findsAnotherStoreAfterOneSlowResponse() throws IOException {
    daemon.witnessKey = "witness";
    daemon.verdict = StoreVerdict.STORE_VERDICT_DIFFERENT;
    Configuration slow = new Configuration(conf);
    slow.set("fs.s3a.impl", Unreachable.class.getName());
    slow.set(ConfKeys.CONNECT_TIMEOUT, "50ms");
    new Stores(slow, Progress.NONE).requireSame(DESTINATION);
    assertRefused("different stores");
  }

  @Test
  void sendsTheConnectorsProtection() throws IOException {
    conf.set("fs.s3a.bucket.bucket.server-side-encryption-algorithm", "SSE-KMS");
    conf.set("fs.s3a.encryption.key", "team");
    conf.set("fs.s3a.acl.default", "BucketOwnerRead");
    setUpJob();
    SetupJobRequest request = daemon.only(SetupJobRequest.class);
    assertEquals(Protection.newBuilder().setEncryption("aws:kms").setKmsKeyId("team")
        .setAcl("bucket-owner-read").setOnlyBucket("bucket").build(),
        request.getOptions().getProtection());
    conf.setBoolean(ConfKeys.APPLY_PROTECTION, false);
    setUpJob();
    assertEquals(Protection.getDefaultInstance(),
        daemon.calls(SetupJobRequest.class).get(1).getOptions().getProtection());
  }

  @Test
  void appliesOrRefusesTheEncryptionOfDelegationToken() throws IOException {
    conf.set("fs.s3a.impl", WithToken.class.getName());
    conf.set("fs.s3a.bucket.bucket.delegation.token.binding", "some.Binding");
    conf.set("fs.s3a.encryption.algorithm", "AES256");
    conf.set("token.algorithm", "SSE-C");
    assertRefused("delegation token is SSE-C");
    conf.set("token.algorithm", "SSE-KMS");
    setUpJob();
    assertEquals(Protection.newBuilder().setEncryption("aws:kms").setKmsKeyId("issuer")
        .setKmsContext("{}").build(),
        daemon.only(SetupJobRequest.class).getOptions().getProtection());
    conf.setBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, true);
    assertTrue(assertThrows(CommitbridgeException.class,
        () -> new Stores(conf, Progress.NONE).requireFit(DESTINATION, new Path("s3a://plain/t")))
        .getMessage().contains("other encryption"));
  }

  @Test
  void warnsOnceAboutAnUnknownEncryptionSetting() throws Exception {
    conf.set("fs.s3a.sse.type", "on");
    assertEquals(1, LoggedLines.of(() -> {
      AccessWarnings.warn(DESTINATION, conf);
      AccessWarnings.warn(DESTINATION, conf);
    }).stream().filter(line -> line.contains("fs.s3a.sse.type")).count());
  }

  @Test
  void readsTheEncryptionOfOtherConnectors() throws IOException {
    conf.set("fs.oss.server-side-encryption-algorithm", "KMS");
    conf.set("fs.gs.storage.http.headers.X-Goog-Encryption-Kms-Key-Name", "ring/key");
    conf.set("fs.azure.encryption.encoded.client-provided-key.other.invalid", "secret");
    assertEquals("KMS", ProtectionSettings.of(new Path("oss://b/t"), conf).getEncryption());
    assertEquals("ring/key", ProtectionSettings.of(new Path("gs://b/t"), conf).getKmsKeyId());
    assertEquals(Protection.getDefaultInstance(),
        ProtectionSettings.of(new Path("abfs://c@a.invalid/t"), conf));
  }

  @Test
  void refusesSettingsThatItCannotApplyWithoutShowingKeys() {
    for (String row : Arrays.asList(
        "s3a://b fs.s3a.encryption.algorithm SSE-C",
        "s3://b fs.s3a.bucket.b.server-side-encryption-algorithm CSE-KMS",
        "s3a://b fs.s3a.client.s3.custom.headers a=b,X-Amz-Server-Side-Encryption=secret",
        "gs://b fs.gs.encryption.key secret",
        "gs://b fs.gs.storage.http.headers.x-goog-encryption-key secret",
        "abfss://c@a.invalid fs.azure.encryption.encoded.client-provided-key.a.invalid secret",
        "abfs://c@a.invalid fs.azure.client-provided-encryption-key.a.invalid secret",
        "abfs://c@a.invalid fs.azure.encryption.context.provider.type some.Provider")) {
      String[] words = row.split(" ");
      Configuration one = new Configuration(false);
      one.set(words[1], words[2]);
      String message = assertThrows(CommitbridgeException.class,
          () -> ProtectionSettings.of(new Path(words[0] + "/t"), one), row).getMessage();
      assertTrue(message.contains(words[1]) && !message.contains("secret"), message);
    }
  }

  @Test
  void keepsTheEncryptionOfJobOutOfBucketsWithOtherSettings() throws IOException {
    conf.set("fs.s3a.encryption.algorithm", "AES256");
    conf.set("fs.s3a.bucket.alike.encryption.algorithm", "SSE-S3");
    conf.set("fs.s3a.bucket.my.plain.server-side-encryption-algorithm", "NONE");
    conf.set("fs.s3a.bucket.refused.encryption.algorithm", "SSE-C");
    Stores stores = new Stores(conf, Progress.NONE);
    assertEquals(Protection.newBuilder().setEncryption("AES256").addExceptBuckets("my.plain")
        .addExceptBuckets("refused").build(), stores.protectionOf(DESTINATION));
    for (String bucket : Arrays.asList("alike", "my.plain", "unnamed")) {
      stores.requireFit(new Path("s3a://" + bucket + "/p"), DESTINATION);
    }
  }

  @Test
  void refusesPartitionWithOtherEncryptionOrOnOtherStore() throws IOException {
    conf.set("fs.s3a.bucket.vault.encryption.algorithm", "AES256");
    daemon.verdict = StoreVerdict.STORE_VERDICT_DIFFERENT;
    Stores stores = new Stores(conf, Progress.NONE);
    stores.requireFit(new Path("s3a://bucket/p"), DESTINATION);
    assertTrue(assertThrows(CommitbridgeException.class,
        () -> stores.requireFit(new Path("s3a://vault/p"), DESTINATION))
        .getMessage().contains("other encryption"));
    assertTrue(assertThrows(CommitbridgeException.class,
        () -> stores.requireFit(new Path("s3a://far/p"), DESTINATION))
        .getMessage().contains("different stores"));
  }
}

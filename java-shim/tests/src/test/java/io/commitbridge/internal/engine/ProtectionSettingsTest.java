package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.upload.DestinationFileSystem;
import io.commitbridge.proto.v1.Protection;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys of EMRFS and their meaning are those of EMR's manual. No connector is loaded. */
class ProtectionSettingsTest {
  private static final String EMRFS = "com.amazon.ws.emr.hadoop.fs.EmrFileSystem";
  private static final Protection NONE = Protection.getDefaultInstance();
  private static final Protection OF_TEAM = Protection.newBuilder().setEncryption("aws:kms")
      .setKmsKeyId("team").setAcl("bucket-owner-full-control").build();

  private final Configuration conf = new Configuration(false);

  private Protection of(String bucket) throws IOException {
    return ProtectionSettings.of(new Path(bucket + "/t"), conf);
  }

  private Protection ofS3aOnEmr() throws IOException {
    return ProtectionSettings.ofS3a(
        "b", new Emrfs(new Path("s3a://b/t"), conf, "3.4.1-amzn-2").asS3a());
  }

  private void assertRefused(String bucket, String key) {
    String error = assertThrows(IOException.class, () -> of(bucket)).getMessage();
    assertTrue(error.contains(key) && !error.contains("hush"), error);
  }

  private static void askForKmsAndAcl(Configuration target) {
    target.set("fs.s3.enableServerSideEncryption", "true");
    target.set("fs.s3.serverSideEncryption.kms.keyId", "team");
    target.set("fs.s3.canned.acl", "BucketOwnerFullControl");
  }

  @Test
  void emrfsKeysApplyOnlyToTheSchemesThatEmrfsServes() throws IOException {
    askForKmsAndAcl(conf);
    assertEquals(NONE, of("s3://b"));
    conf.set("fs.s3.impl", EMRFS);
    assertEquals(OF_TEAM, of("s3://b"));
    assertEquals(NONE, of("s3a://b"));
    DestinationFileSystem.install("s3", conf);
    assertEquals(OF_TEAM, of("s3://b"));
  }

  @Test
  void emrfsKeysOfOneBucketTakePrecedence() throws IOException {
    conf.set("fs.s3.impl", EMRFS);
    conf.set("fs.s3.enableServerSideEncryption", "true");
    conf.set("fs.s3.bucket.plain.enableServerSideEncryption", "false");
    conf.set("fs.s3.bucket.own.serverSideEncryption.kms.keyId", "own");
    assertEquals("AES256", of("s3://b").getEncryption());
    assertEquals(NONE, of("s3://plain"));
    assertEquals("own", of("s3://own").getKmsKeyId());
  }

  @Test
  void emrfsKeysAreAlsoReadFromTheirSiteFile(@TempDir File folder) throws IOException {
    Configuration site = new Configuration(false);
    askForKmsAndAcl(site);
    try (OutputStream out = Files.newOutputStream(new File(folder, "emrfs-site.xml").toPath())) {
      site.writeXml(out);
    }
    conf.setClassLoader(
        new URLClassLoader(new URL[] {folder.toURI().toURL()}, getClass().getClassLoader()));
    conf.set("fs.s3.impl", EMRFS);
    assertEquals(OF_TEAM, of("s3://b"));
  }

  @Test
  void theS3aOfEmrTakesEmrfsKeysWhereItsOwnAreNotSet() throws IOException {
    askForKmsAndAcl(conf);
    conf.set("fs.s3a.emrfs.compatibility.enable", "true");
    assertEquals(NONE, of("s3a://b"));
    assertEquals(OF_TEAM, ofS3aOnEmr());
    conf.set("fs.s3a.encryption.key", "own");
    conf.set("fs.s3a.acl.default", "Private");
    assertEquals(OF_TEAM.toBuilder().setKmsKeyId("own").setAcl("private").build(), ofS3aOnEmr());
  }

  @Test
  void onlyTheS3aOfRecentEmrReleasesReadsEmrfsKeys() {
    assertTrue(Emrfs.s3aReadsKeys("3.4.1-amzn-2"));
    assertTrue(Emrfs.s3aReadsKeys("3.4.1-amzn-10"));
    assertTrue(Emrfs.s3aReadsKeys("3.4.2-amzn-0"));
    assertFalse(Emrfs.s3aReadsKeys("3.4.1-amzn-1"));
    assertFalse(Emrfs.s3aReadsKeys("3.3.6-amzn-5"));
    assertFalse(Emrfs.s3aReadsKeys("3.5.0"));
  }

  @Test
  void clientSideEncryptionIsRefusedOnlyOnEmr() throws IOException {
    conf.set("fs.s3.cse.enabled", "true");
    assertEquals(NONE, of("s3a://b"));
    conf.set("fs.s3.impl", EMRFS);
    assertRefused("s3://b", "fs.s3.cse.enabled");
    assertThrows(IOException.class, this::ofS3aOnEmr);
    conf.set("fs.s3a.emrfs.compatibility.enable", "false");
    assertEquals(NONE, ofS3aOnEmr());
  }

  @Test
  void unknownEncryptionKeyIsRefusedIfTheConnectorMayKnowIt() throws IOException {
    conf.set("fs.oss.cse.key", "hush");
    conf.set("fs.oss.impl", "org.apache.hadoop.fs.aliyun.oss.AliyunOSSFileSystem");
    assertEquals(NONE, of("oss://b"));
    conf.set("fs.oss.impl", "com.example.OssFileSystem");
    assertRefused("oss://b", "fs.oss.cse.key");
  }

  @Test
  void umaskThatExcludesTheGroupIsRefusedOnAzure() throws IOException {
    conf.set("fs.permissions.umask-mode", "027");
    assertEquals(NONE, of("abfss://c@a.invalid"));
    conf.set("fs.permissions.umask-mode", "077");
    assertEquals(NONE, of("s3a://b"));
    assertRefused("abfss://c@a.invalid", "fs.permissions.umask-mode");
    conf.set("fs.azure.account.hns.enabled.a.invalid", "false");
    assertEquals(NONE, of("abfss://c@a.invalid"));
  }
}

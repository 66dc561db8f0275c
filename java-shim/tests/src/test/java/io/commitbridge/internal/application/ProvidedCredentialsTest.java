package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.testing.LoggedLines;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProvidedCredentialsTest {
  private static volatile String accessKey;

  private final Configuration conf = new Configuration(false);
  private final ProvidedCredentials credentials = new ProvidedCredentials("lake");

  /** A fake with the methods of Hadoop 3.3's S3A, of its providers and of their credentials. */
  public static final class FakeS3a extends RawLocalFileSystem {
    public Object shareCredentials(String purpose) {
      return this;
    }

    public boolean isClosed() {
      return false;
    }

    public Object getCredentials() {
      if (accessKey == null) {
        throw new IllegalStateException("hunter2");
      }
      return this;
    }

    public String getAWSAccessKeyId() {
      return accessKey;
    }

    public String getAWSSecretKey() {
      return "a\"b";
    }
  }

  @BeforeEach
  void useFake() {
    conf.set("fs.s3a.impl", FakeS3a.class.getName());
  }

  @AfterEach
  void stop() {
    credentials.stop();
  }

  @Test
  void writesRotatedKeysToPrivateFileWithoutNewJob(@TempDir Path parent) throws Exception {
    accessKey = "first";
    assertTrue(credentials.follow(conf, true));
    accessKey = "second";
    DaemonFolder folder = DaemonFolder.createIn(parent);
    Path file = folder.write("keys", credentials.json());
    // A cleaner of temporary files must not end the renewal.
    FileUtil.fullyDelete(folder.path().toFile());
    credentials.keepIn(folder, "keys");
    while (!Files.exists(file)) {
      Thread.sleep(50);
    }
    assertEquals(
        "{\"AccessKeyId\":\"second\",\"SecretAccessKey\":\"a\\\"b\",\"SessionToken\":\"\"}",
        Files.readAllLines(file).get(0));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    assertEquals("rwx------",
        PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.path())));
  }

  @Test
  void warnsWithoutSecretsAndKeepsTheLastKeysIfTheProviderFails() throws Exception {
    String log = String.join("\n", LoggedLines.of(() -> {
      accessKey = null;
      assertFalse(credentials.follow(conf, true));
      accessKey = "first";
      assertTrue(credentials.follow(conf, true));
      accessKey = null;
      assertTrue(credentials.follow(conf, true));
    }));
    assertTrue(log.matches("(?s).*default AWS credential chain.*the previous ones.*"), log);
    assertFalse(log.contains("hunter2"), log);
  }
}

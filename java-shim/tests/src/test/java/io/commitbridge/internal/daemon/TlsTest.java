package io.commitbridge.internal.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.TestCertificate;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsTest extends Fixture {
  private static ServerCredentials mutual(TestCertificate certificate) throws IOException {
    return TlsServerCredentials.newBuilder()
        .keyManager(certificate.cert.toFile(), certificate.key.toFile())
        .trustManager(certificate.cert.toFile())
        .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE).build();
  }

  private static void replace(Path file, Path by) throws IOException {
    Files.copy(by, file, StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void replacedFilesAreReadByACallThatIsBeingRepeated(@TempDir Path folder) throws Exception {
    TestCertificate old = new TestCertificate(folder, "old");
    TestCertificate renewed = new TestCertificate(folder, "renewed");
    Path ca = Files.copy(old.cert, folder.resolve("ca"));
    Path cert = Files.copy(old.cert, folder.resolve("cert"));
    Path key = Files.copy(old.key, folder.resolve("key"));
    conf.set(ConfKeys.RPC_RETRY_TIMEOUT, "60s");
    conf.set(ConfKeys.TLS_ENABLED, "true");
    conf.set(ConfKeys.TLS_CA_FILE, ca.toString());
    conf.set(ConfKeys.TLS_CERT_FILE, cert.toString());
    conf.set(ConfKeys.TLS_KEY_FILE, key.toString());
    daemon.kill();
    daemon.credentials = mutual(old);
    daemon.restart();
    committer(task(0, 0)).commitJob(job());
    daemon.kill();
    daemon.credentials = mutual(renewed);
    daemon.restart();
    FakeClock.install().after(1_000, () -> {
      replace(ca, renewed.cert);
      replace(cert, renewed.cert);
      replace(key, renewed.key);
    });
    committer(task(0, 0)).commitJob(job());
    assertEquals(2, daemon.calls(CommitJobRequest.class).size());
  }

  private void useFile(String key, Path folder, String text) throws IOException {
    conf.set(key, Files.write(Files.createTempFile(folder, "", ""), text.getBytes(UTF_8)).toString());
  }

  private void expectRefusal(String message) {
    CommitbridgeException e = assertThrows(CommitbridgeException.class,
        () -> committer(task(0, 0)).commitJob(job()));
    assertTrue(e.getMessage().contains(message), e.getMessage());
  }

  @Test
  void editedFilesWorkAndUnusableOnesAreNamed(@TempDir Path folder) throws Exception {
    TestCertificate good = new TestCertificate(folder, "good");
    daemon.kill();
    daemon.credentials = mutual(good);
    daemon.restart();
    conf.set(ConfKeys.TLS_ENABLED, "true");
    List<String> keys =
        Arrays.asList(ConfKeys.TLS_KEY_FILE, ConfKeys.TLS_CERT_FILE, ConfKeys.TLS_CA_FILE);
    for (String key : keys) {
      Path clean = key.equals(ConfKeys.TLS_KEY_FILE) ? good.key : good.cert;
      useFile(key, folder, "\ufeff" + String.join(" \r\n", Files.readAllLines(clean)));
    }
    committer(task(0, 0)).commitJob(job());
    useFile(ConfKeys.TLS_KEY_FILE, folder, "-----BEGIN PRIVATE KEY-----");
    expectRefusal("A TLS file named by commitbridge.tls.* is invalid");
    for (String key : keys) {
      useFile(key, folder, "");
      expectRefusal(conf.get(key) + " contains no PEM");
    }
  }

  @Test
  void damagedFilesLeaveTheOldOnesInUse(@TempDir Path folder) throws Exception {
    TestCertificate good = new TestCertificate(folder, "good");
    Path ca = Files.copy(good.cert, folder.resolve("ca"));
    conf.set(ConfKeys.TLS_ENABLED, "true");
    conf.set(ConfKeys.TLS_CA_FILE, ca.toString());
    conf.set(ConfKeys.TLS_CERT_FILE, good.cert.toString());
    conf.set(ConfKeys.TLS_KEY_FILE, good.key.toString());
    daemon.kill();
    daemon.credentials = mutual(good);
    daemon.restart();
    committer(task(0, 0)).commitJob(job());
    Files.write(ca, Arrays.copyOf(Files.readAllBytes(ca), 100));
    FakeClock clock = FakeClock.install();
    // Two looks, and a few seconds more.
    for (int second = 0; second < 13; second++) {
      clock.advance(1_000);
      committer(task(0, 0)).commitJob(job());
    }
    conf.set(ConfKeys.TLS_CA_FILE, Files.copy(ca, folder.resolve("damaged")).toString());
    expectRefusal("commitbridge.tls.*");
  }
}

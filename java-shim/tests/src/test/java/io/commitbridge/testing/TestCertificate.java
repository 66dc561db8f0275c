package io.commitbridge.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.KeyStore;
import java.util.Base64;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A certificate of 127.0.0.1 that vouches for itself. By keytool: Java has no API that makes one. */
public final class TestCertificate {
  private static final String PASSWORD = "password";
  /** PEM files. */
  public final Path cert;
  public final Path key;
  private final KeyStore store;

  public TestCertificate(Path folder, String name) throws Exception {
    Path file = folder.resolve(name + ".p12");
    Process keytool = new ProcessBuilder(
        Paths.get(System.getProperty("java.home"), "bin", "keytool").toString(), "-genkeypair",
        "-alias", "it", "-keyalg", "EC", "-dname", "CN=" + name, "-ext", "san=ip:127.0.0.1",
        "-storetype", "PKCS12", "-keystore", file.toString(), "-storepass", PASSWORD)
        .redirectErrorStream(true).redirectOutput(new File(folder.toFile(), name + ".log")).start();
    assertEquals(0, keytool.waitFor(), "exit code of keytool");
    store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, PASSWORD.toCharArray());
    }
    cert = pem(folder.resolve(name + ".crt"), "CERTIFICATE", store.getCertificate("it").getEncoded());
    key = pem(folder.resolve(name + ".key"), "PRIVATE KEY",
        store.getKey("it", PASSWORD.toCharArray()).getEncoded());
  }

  private static Path pem(Path file, String what, byte[] content) throws Exception {
    return Files.write(file, ("-----BEGIN " + what + "-----\n"
        + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content)
        + "\n-----END " + what + "-----\n").getBytes(StandardCharsets.US_ASCII));
  }

  /** Of a server that has it, or of a client that trusts it. */
  public SSLContext context() throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD.toCharArray());
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("it", store.getCertificate("it"));
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }
}

package io.commitbridge.internal.application;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Base64;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the application's daemon trust the stores that the driver's JVM trusts. */
final class TrustedAuthorities {
  private static final Logger LOG = LoggerFactory.getLogger(TrustedAuthorities.class);

  private TrustedAuthorities() {}

  /** Returns the certificates of the JVM's truststore, and those of a file if that exists. */
  static String pem(String extraFile) throws IOException {
    StringBuilder pem = new StringBuilder();
    if (Files.isRegularFile(Paths.get(extraFile)) && Files.isReadable(Paths.get(extraFile))) {
      pem.append(new String(Files.readAllBytes(Paths.get(extraFile)), StandardCharsets.UTF_8));
    }
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      for (TrustManager manager : factory.getTrustManagers()) {
        for (X509Certificate authority : ((X509TrustManager) manager).getAcceptedIssuers()) {
          pem.append("\n-----BEGIN CERTIFICATE-----\n")
              .append(Base64.getMimeEncoder().encodeToString(authority.getEncoded()))
              .append("\n-----END CERTIFICATE-----\n");
        }
      }
    } catch (GeneralSecurityException e) {
      LOG.warn("Could not read the JVM's truststore, so the application's daemon does not trust"
          + " its authorities: {}", e.toString());
    }
    return pem.toString();
  }
}

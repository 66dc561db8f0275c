package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class SelfSignedCertificateTest {
  private static List<List<?>> names(String host) throws Exception {
    String pem = SelfSignedCertificate.of(host).certificate;
    X509Certificate certificate = (X509Certificate) CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII)));
    certificate.checkValidity();
    certificate.verify(certificate.getPublicKey());
    return new ArrayList<>(certificate.getSubjectAlternativeNames());
  }

  @Test
  void isOfTheHostThatExecutorsCall() throws Exception {
    // 2 is a DNS name, 7 an address.
    assertEquals(Collections.singletonList(Arrays.asList(2, "driver-svc.spark.svc")),
        names("driver-svc.spark.svc"));
    assertEquals(Collections.singletonList(Arrays.asList(7, "10.1.2.3")), names("10.1.2.3"));
    assertEquals(Collections.singletonList(Arrays.asList(7, "0:0:0:0:0:0:0:1")),
        names("[::1]"));
    String longest = String.join(".", Collections.nCopies(4, String.join("", Collections.nCopies(60, "a"))));
    assertEquals(Collections.singletonList(Arrays.asList(2, longest)), names(longest));
  }
}

package io.commitbridge.internal.application;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;

/**
 * A key, and a certificate that vouches for itself. Java makes them by its program keytool only,
 * which is a JVM more at each start; so the fields of RFC 5280 that are needed are written here.
 */
final class SelfSignedCertificate {
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int UTF8_STRING = 0x0c;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int SET = 0x31;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;

  private static final byte[] ECDSA_WITH_SHA256 =
      {0x06, 0x08, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x04, 0x03, 0x02};
  private static final byte[] COMMON_NAME = {0x06, 0x03, 0x55, 0x04, 0x03};
  private static final byte[] SUBJECT_ALTERNATIVE_NAME = {0x06, 0x03, 0x55, 0x1d, 0x11};

  /** PEM. */
  final String certificate;
  /** PEM, PKCS#8. */
  final String key;

  private SelfSignedCertificate(String certificate, String key) {
    this.certificate = certificate;
    this.key = key;
  }

  /** It doesn't end, as the application that it's made for may not. */
  static SelfSignedCertificate of(String host) throws UnknownHostException {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair pair = generator.generateKeyPair();
      byte[] algorithm = der(SEQUENCE, ECDSA_WITH_SHA256);
      byte[] name = der(SEQUENCE, der(SET, der(SEQUENCE, COMMON_NAME,
          der(UTF8_STRING, "commitbridge".getBytes(StandardCharsets.UTF_8)))));
      byte[] fields = der(SEQUENCE,
          der(VERSION, der(INTEGER, new byte[] {2})),
          der(INTEGER, new BigInteger(120, new SecureRandom()).add(BigInteger.ONE).toByteArray()),
          algorithm,
          name,
          der(SEQUENCE, der(UTC_TIME, ascii("700101000000Z")),
              der(GENERALIZED_TIME, ascii("99991231235959Z"))),
          name,
          pair.getPublic().getEncoded(),
          der(EXTENSIONS, der(SEQUENCE, der(SEQUENCE, SUBJECT_ALTERNATIVE_NAME,
              der(OCTET_STRING, der(SEQUENCE, generalName(host)))))));
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(pair.getPrivate());
      signature.update(fields);
      byte[] certificate = der(SEQUENCE, fields, algorithm,
          der(BIT_STRING, new byte[] {0}, signature.sign()));
      return new SelfSignedCertificate(
          pem("CERTIFICATE", certificate), pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("Cannot create the daemon's TLS certificate: this JVM does"
          + " not provide ECDSA with SHA-256", e);
    }
  }

  private static byte[] generalName(String host) throws UnknownHostException {
    // As URIs have them, IPv6 addresses stand in brackets.
    String bare = host.replaceAll("^\\[|]$", "");
    boolean isAddress = bare.contains(":") || bare.matches("[0-9.]+");
    return isAddress ? der(IP_ADDRESS, InetAddress.getByName(bare).getAddress())
        : der(DNS_NAME, ascii(bare));
  }

  /** A value with its tag and its length. */
  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    out.write(tag);
    if (length >= 0x80) {
      // Nothing in here takes 64 KiB.
      out.write(length >= 0x100 ? 0x82 : 0x81);
      if (length >= 0x100) {
        out.write(length >> 8);
      }
    }
    out.write(length);
    for (byte[] part : parts) {
      out.write(part, 0, part.length);
    }
    return out.toByteArray();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String pem(String what, byte[] content) {
    return "-----BEGIN " + what + "-----\n"
        + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content)
        + "\n-----END " + what + "-----\n";
  }
}

package io.commitbridge.internal.upload;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.Checksum;
import org.apache.hadoop.util.PureJavaCrc32C;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpMessage;

/**
 * Verifies a part against the store's response. Cloud Storage and OSS report a checksum of the
 * bytes that arrived. S3 reports none that is reliable, and verifies Content-MD5 instead.
 */
final class ReportedChecksums {
  /** Cloud Storage sends its hashes in one header or in several. */
  private static final Pattern CRC32C = Pattern.compile("crc32c=([A-Za-z0-9+/=]+)");

  private ReportedChecksums() {
  }

  /** Returns whether a checksum in the response's headers differs from that of the bytes sent. */
  static boolean differ(HttpMessage response, PartBuffer buffer) throws IOException {
    Header crc64 = response.getFirstHeader("x-oss-hash-crc64ecma");
    if (crc64 != null) {
      return !Long.toUnsignedString(buffer.checksum(new Crc64())).equals(crc64.getValue());
    }
    for (Header hashes : response.getHeaders("x-goog-hash")) {
      Matcher reported = CRC32C.matcher(hashes.getValue());
      if (reported.find()) {
        return !base64((int) buffer.checksum(newCrc32c())).equals(reported.group(1));
      }
    }
    return false;
  }

  private static String base64(int crc) {
    byte[] bigEndian = ByteBuffer.allocate(Integer.BYTES).putInt(crc).array();
    return Base64.getEncoder().encodeToString(bigEndian);
  }

  /** The JDK's class uses the processor's instruction, but Java 8 does not have it. */
  private static Checksum newCrc32c() {
    try {
      return (Checksum) Class.forName("java.util.zip.CRC32C").getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      return new PureJavaCrc32C();
    }
  }
}

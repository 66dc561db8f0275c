package io.commitbridge.internal.upload;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.Checksum;
import org.apache.hadoop.util.PureJavaCrc32C;

/**
 * Verifies a part against the store's response. Cloud Storage and OSS report a checksum of the
 * bytes that arrived. S3 reports none that is reliable, and verifies Content-MD5 instead.
 */
final class ReportedChecksums {
  /** Cloud Storage sends its hashes in one header or in several. */
  private static final Pattern CRC32C = Pattern.compile("crc32c=([A-Za-z0-9+/=]+)");

  private ReportedChecksums() {
  }

  /** Returns whether a checksum in these response headers differs from that of the bytes sent. */
  static boolean differ(Map<String, List<String>> headers, PartBuffer buffer) throws IOException {
    for (Map.Entry<String, List<String>> header : headers.entrySet()) {
      if ("x-oss-hash-crc64ecma".equalsIgnoreCase(header.getKey())) {
        String sent = Long.toUnsignedString(buffer.checksum(new Crc64()));
        return !sent.equals(header.getValue().get(0));
      }
      if ("x-goog-hash".equalsIgnoreCase(header.getKey())) {
        Matcher reported = CRC32C.matcher(String.join(",", header.getValue()));
        return reported.find()
            && !base64((int) buffer.checksum(newCrc32c())).equals(reported.group(1));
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

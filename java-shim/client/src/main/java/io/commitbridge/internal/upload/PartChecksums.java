package io.commitbridge.internal.upload;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.PartChecksum;
import java.io.IOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.apache.hadoop.io.IOUtils.NullOutputStream;

/** Computes the checksums that the daemon signs and the store verifies. */
final class PartChecksums {
  private PartChecksums() {}

  /** Returns an empty message if the algorithm is unspecified or unknown. */
  static PartChecksum of(ChecksumAlgorithm algorithm, PartBuffer part) throws IOException {
    byte[] value;
    switch (algorithm) {
      case CHECKSUM_ALGORITHM_CRC32:
        value = Ints.toByteArray(part.crc32());
        break;
      case CHECKSUM_ALGORITHM_MD5:
        value = md5(part);
        break;
      default:
        return PartChecksum.getDefaultInstance();
    }
    return PartChecksum.newBuilder().setAlgorithm(algorithm).setValue(ByteString.copyFrom(value))
        .build();
  }

  private static byte[] md5(PartBuffer part) throws IOException {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
          "Cannot compute a part's Content-MD5 header: this JVM has no MD5, as in FIPS mode. Allow"
          + " MD5 in java.security, or set " + ConfKeys.DATA_PLANE + "=stream. If the bucket does"
          + " not use Object Lock, you can instead set the daemon's"
          + " stores.NAME.capabilities.verifiesPartMd5=false", e);
    }
    part.writeTo(new DigestOutputStream(new NullOutputStream(), digest));
    return digest.digest();
  }
}

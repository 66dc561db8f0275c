package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.CommitTaskRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.apache.hadoop.util.PureJavaCrc32C;
import org.junit.jupiter.api.Test;

/** A bit of a part flips between the writer and the store. */
class DamagedPartsTest extends UploadFixture {
  /** Spans several pieces of a buffer, and is no multiple of eight. */
  private static final int SIZE = 100_003;

  @Test
  void partIsSentAgainIfS3RejectsItsSignedMd5() throws Exception {
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_MD5;
    store.code = "BadDigest";
    assertDamagedPartIsSentAgain();
  }

  @Test
  void partIsSentAgainIfMinioRejectsItsSignedCrc32() throws Exception {
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_CRC32;
    store.code = "XAmzContentChecksumMismatch";
    assertDamagedPartIsSentAgain();
  }

  @Test
  void partIsSentAgainIfCloudStorageReportsAnotherCrc32c() throws Exception {
    store.reports = (body, headers) -> {
      PureJavaCrc32C crc = new PureJavaCrc32C();
      crc.update(body, 0, body.length);
      byte[] value = ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array();
      headers.add("x-goog-hash", "crc32c=" + Base64.getEncoder().encodeToString(value));
      headers.add("x-goog-hash", "md5=1B2M2Y8AsgTpgAmY7PhCfg==");
    };
    assertDamagedPartIsSentAgain();
  }

  @Test
  void partIsSentAgainIfOssReportsAnotherCrc64() throws Exception {
    store.reports = (body, headers) ->
        headers.add("x-oss-hash-crc64ecma", Long.toUnsignedString(crc64BitByBit(body)));
    assertDamagedPartIsSentAgain();
  }

  @Test
  void attemptFailsIfThePartIsAlwaysDamaged() throws Exception {
    store.reports = (body, headers) -> headers.add("x-oss-hash-crc64ecma", "1");
    write(work, "x", bytes(SIZE));
    CommitbridgeException e = assertThrows(CommitbridgeException.class, this::committed);
    assertTrue(e.getMessage().contains("does not match the bytes"), e.getMessage());
    assertEquals(0, daemon.calls(CommitTaskRequest.class).size());
  }

  @Test
  void crc64HasThePublishedCheckValue() {
    byte[] digits = "123456789".getBytes(StandardCharsets.US_ASCII);
    Crc64 crc = new Crc64();
    crc.update(digits, 0, digits.length);
    assertEquals(0x995DC9BBDF1939FAL, crc.getValue());
  }

  private void assertDamagedPartIsSentAgain() throws IOException {
    store.damages.set(1);
    write(work, "x", bytes(SIZE));
    assertEquals(1, committed().getPartsCount());
    assertEquals(2, store.puts.size());
    assertArrayEquals(bytes(SIZE), store.bytes("u1"));
  }

  private static long crc64BitByBit(byte[] bytes) {
    long crc = -1;
    for (byte value : bytes) {
      crc ^= value & 0xff;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc & 1) == 0 ? crc >>> 1 : (crc >>> 1) ^ 0xC96C5795D7870F42L;
      }
    }
    return ~crc;
  }
}

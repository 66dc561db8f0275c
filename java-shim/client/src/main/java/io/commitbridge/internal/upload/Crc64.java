package io.commitbridge.internal.upload;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.Checksum;

/** CRC-64/XZ, which OSS reports for each part. The JDK and Hadoop have no implementation of it. */
final class Crc64 implements Checksum {
  private static final long REFLECTED_POLYNOMIAL = 0xC96C5795D7870F42L;
  /** Entry {@code 256 * n + b} is the CRC of the byte b followed by n zero bytes. */
  private static final long[] TABLE = new long[256 * Long.BYTES];

  static {
    for (int value = 0; value < 256; value++) {
      long crc = value;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc >>> 1) ^ (-(crc & 1) & REFLECTED_POLYNOMIAL);
      }
      TABLE[value] = crc;
    }
    for (int index = 256; index < TABLE.length; index++) {
      long shorter = TABLE[index - 256];
      TABLE[index] = (shorter >>> Byte.SIZE) ^ TABLE[(int) shorter & 0xff];
    }
  }

  private long state = -1;

  @Override
  public void update(int value) {
    state = (state >>> Byte.SIZE) ^ TABLE[((int) state ^ value) & 0xff];
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    ByteBuffer input = ByteBuffer.wrap(bytes, offset, length).order(ByteOrder.LITTLE_ENDIAN);
    while (input.remaining() >= Long.BYTES) {
      long word = state ^ input.getLong();
      long next = 0;
      for (int at = 0; at < Long.BYTES; at++) {
        next ^= TABLE[256 * (Long.BYTES - 1 - at) + ((int) (word >>> (Byte.SIZE * at)) & 0xff)];
      }
      state = next;
    }
    while (input.hasRemaining()) {
      update(input.get());
    }
  }

  @Override
  public long getValue() {
    return ~state;
  }

  @Override
  public void reset() {
    state = -1;
  }
}

package io.commitbridge.internal.upload;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Checksum;
import org.apache.hadoop.io.IOUtils.NullOutputStream;

/**
 * The bytes of one part, in pieces. A full array stays on the heap if the memory budget allows
 * another one. Otherwise it is written to a local file and filled again. The arrays grow with the
 * part, so a small file takes little memory and a large one is never copied to grow.
 *
 * <p>One thread writes the buffer, and then any thread may read it. A thread that aborts the task
 * may release it at any time, so all access to the full pieces and the file is synchronized.
 */
final class PartBuffer {
  /** Every buffer has this much outside the budget, to collect small writes for the disk. */
  private static final int FIRST_PIECE = 16 * 1024;

  private final BufferSpace space;
  private final List<Piece> full = new ArrayList<>();
  /** Updated before bytes reach the disk, which saves a read and detects damage there too. */
  private final CRC32 crc32 = new CRC32();
  private boolean crc32IsFinal;
  private long reserved;
  private SpillFile spill;
  private long spilled;
  private byte[] last = new byte[FIRST_PIECE];
  private int usedInLast;
  private long length;
  private boolean released;

  /** An array, or a range of the local file if the array is null. */
  private static final class Piece {
    final byte[] array;
    final long position;
    int length;

    Piece(byte[] array, long position, int length) {
      this.array = array;
      this.position = position;
      this.length = length;
    }
  }

  PartBuffer(BufferSpace space) {
    this.space = space;
  }

  long length() {
    return length;
  }

  void write(byte[] bytes, int offset, int count) throws IOException {
    int from = offset;
    int left = count;
    while (left > 0) {
      if (usedInLast == last.length) {
        storeLast();
      }
      int taken = Math.min(left, last.length - usedInLast);
      System.arraycopy(bytes, from, last, usedInLast, taken);
      usedInLast += taken;
      from += taken;
      left -= taken;
    }
    length += count;
  }

  void write(int value) throws IOException {
    if (usedInLast == last.length) {
      storeLast();
    }
    last[usedInLast++] = (byte) value;
    length++;
  }

  private synchronized void storeLast() throws IOException {
    requireNotReleased();
    crc32.update(last, 0, last.length);
    int size = Math.min(BufferSpace.LARGEST_ARRAY, last.length * 2);
    if (space.reserve(size)) {
      reserved += size;
      full.add(new Piece(last, 0, last.length));
      last = space.array(size);
    } else {
      spillLast();
    }
    usedInLast = 0;
  }

  private void spillLast() throws IOException {
    if (spill == null) {
      spill = space.newSpillFile();
    }
    spill.append(last);
    Piece previous = full.isEmpty() ? null : full.get(full.size() - 1);
    if (previous != null && previous.array == null
        && previous.length + last.length <= BufferSpace.LARGEST_ARRAY) {
      previous.length += last.length;
    } else {
      full.add(new Piece(null, spilled, last.length));
    }
    spilled += last.length;
  }

  /** Releases the buffer and lets others reuse its arrays. No other thread may be using it. */
  synchronized void recycle() {
    if (!released) {
      full.stream().filter(piece -> piece.array != null).forEach(piece -> space.recycle(piece.array));
      space.recycle(last);
      release();
    }
  }

  /** Frees the memory and the local file. Later reads fail. */
  synchronized void release() {
    if (!released) {
      released = true;
      full.clear();
      space.release(reserved);
      if (spill != null) {
        spill.delete();
      }
    }
  }

  private void requireNotReleased() throws IOException {
    if (released) {
      throw PartPut.stopped();
    }
  }

  private synchronized int pieceCount() throws IOException {
    requireNotReleased();
    return full.size() + (usedInLast > 0 ? 1 : 0);
  }

  /** A piece of the file is read into the scratch array, or into a new one if that is null. */
  private synchronized ByteBuffer piece(int index, byte[] scratch) throws IOException {
    requireNotReleased();
    if (index == full.size()) {
      return ByteBuffer.wrap(last, 0, usedInLast);
    }
    Piece piece = full.get(index);
    if (piece.array != null) {
      return ByteBuffer.wrap(piece.array);
    }
    byte[] bytes = scratch == null ? new byte[piece.length] : scratch;
    spill.read(piece.position, bytes, piece.length);
    return ByteBuffer.wrap(bytes, 0, piece.length);
  }

  void writeTo(OutputStream out) throws IOException {
    byte[] scratch = new byte[(int) Math.min(spilled, BufferSpace.LARGEST_ARRAY)];
    for (int index = 0, count = pieceCount(); index < count; index++) {
      ByteBuffer piece = piece(index, scratch);
      out.write(piece.array(), 0, piece.limit());
    }
  }

  /** Appends a range to another buffer. */
  void copyTo(PartBuffer other, long from, long count) throws IOException {
    long pieceStart = 0;
    for (int index = 0; pieceStart < from + count; index++) {
      ByteBuffer piece = piece(index, null);
      long start = Math.max(from, pieceStart);
      long stop = Math.min(from + count, pieceStart + piece.limit());
      if (start < stop) {
        other.write(piece.array(), (int) (start - pieceStart), (int) (stop - start));
      }
      pieceStart += piece.limit();
    }
  }

  /** Returns a copy that has no unused capacity and no large array. */
  ByteString toByteString() throws IOException {
    ByteString content = ByteString.EMPTY;
    for (int index = 0, count = pieceCount(); index < count; index++) {
      content = content.concat(ByteString.copyFrom(piece(index, null)));
    }
    return content;
  }

  /** Returns a view in sizes for messages. It reads on demand, and throws UncheckedIOException. */
  List<ByteString> slices() throws IOException {
    int count = pieceCount();
    return new AbstractList<ByteString>() {
      @Override
      public int size() {
        return count;
      }

      @Override
      public ByteString get(int index) {
        try {
          return UnsafeByteOperations.unsafeWrap(piece(index, null));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }

  /** Must not be called before the last write. */
  synchronized int crc32() {
    if (!crc32IsFinal) {
      crc32.update(last, 0, usedInLast);
      crc32IsFinal = true;
    }
    return (int) crc32.getValue();
  }

  /** Feeds the bytes to a new checksum, and returns its value. */
  long checksum(Checksum checksum) throws IOException {
    writeTo(new CheckedOutputStream(new NullOutputStream(), checksum));
    return checksum.getValue();
  }
}

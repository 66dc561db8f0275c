package io.commitbridge.internal.upload;

import com.google.common.base.Preconditions;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.UploadedPart;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * What a task writes into. Full parts, and what is left when it's closed, are handed to the attempt's
 * {@link AttemptUploads} while the task goes on. A file that is small enough isn't sent at all, but
 * travels with commitTask.
 *
 * <p>Closing makes nothing visible and says nothing about the task, nor that the bytes have arrived:
 * only commitTask hands the file over, and waits for them.
 */
final class UploadStream extends OutputStream {
  /** Until the daemon says what size parts have. */
  static final long ASSUMED_PART_BYTES = 8 * 1024 * 1024;

  private final OutputFile file;
  private final UploadSession session;
  private final PartUploader uploader;
  private final InlineBudget inline;
  private final ChecksumAlgorithm expectedChecksum;
  private final AttemptUploads uploads;
  private final Progress progress;
  private final BufferSpace space;
  private final LeakWatch leakWatch;
  private final FileSizes sizes;
  /** True if another thread opens the upload while the first bytes are written. */
  private final boolean opensAhead;
  private PartBuffer current;
  private long target = ASSUMED_PART_BYTES;
  private int nextPart = 1;
  private long total;
  private boolean closed;

  UploadStream(OutputFile file, UploadSession session, PartUploader uploader, AttemptFiles attempt,
      BufferSpace space, Progress progress) throws IOException {
    this.file = file;
    this.session = session;
    this.uploader = uploader;
    inline = attempt.inline;
    expectedChecksum = attempt.expectedChecksum;
    uploads = attempt.uploads;
    this.progress = progress;
    this.space = space;
    current = file.buffers.allocate(space);
    leakWatch = LeakWatch.watch(this, file);
    sizes = attempt.sizes;
    try {
      opensAhead = sizes.expectsSizable() && uploads.tryOpenAhead(file, session);
    } catch (RuntimeException | Error e) {
      throw failed(e);
    }
  }

  @Override
  public void write(int value) throws IOException {
    requireWritable();
    try {
      current.write(value);
    } catch (IOException | RuntimeException | Error e) {
      throw failed(e);
    }
    grew(1);
  }

  @Override
  public void write(byte[] bytes, int offset, int count) throws IOException {
    Preconditions.checkPositionIndexes(offset, offset + count, bytes.length);
    int from = offset;
    int left = count;
    do {
      requireWritable();
      int taken = (int) Math.min(left, target - current.length());
      try {
        current.write(bytes, from, taken);
      } catch (IOException | RuntimeException | Error e) {
        throw failed(e);
      }
      from += taken;
      left -= taken;
      grew(taken);
    } while (left > 0);
  }

  private void grew(int bytes) throws IOException {
    total += bytes;
    file.grew(total);
    if (current.length() >= target) {
      failingTheFile(this::sendFullParts);
    }
  }

  /** Does nothing: a part can't be sent before it's full. */
  @Override
  public void flush() {}

  @Override
  public void close() throws IOException {
    if (closed) {
      file.requireNotFailed();
      return;
    }
    closed = true;
    leakWatch.cancel();
    PartBuffer rest = current;
    current = null;
    failingTheFile(() -> handOver(rest));
  }

  private interface Step {
    void run() throws IOException;
  }

  /** What was written and isn't handed over is lost: nobody may take the file for whole. */
  private void failingTheFile(Step step) throws IOException {
    try {
      step.run();
    } catch (IOException | RuntimeException | Error e) {
      throw failed(e);
    }
  }

  private IOException failed(Throwable cause) {
    IOException failure = file.failed(cause);
    if (cause instanceof Error) {
      throw (Error) cause;
    }
    return failure;
  }

  private void handOver(PartBuffer rest) throws IOException {
    file.requireWritable();
    sizes.closed(total, inline);
    // Some stores reject an empty part, so an empty file is inline even if it has an upload.
    if ((total == 0 || !opensAhead && !session.isOpen()) && inline.take(total)) {
      if (opensAhead) {
        uploads.awaitOpen(file, progress);
        session.discard();
      }
      file.closedInline(rest.toByteString());
      file.buffers.release(rest);
      return;
    }
    if (rest.length() > 0 || total == 0) {
      uploads.begin(file, rest.length(), session.isWide(nextPart), progress, () -> sendRest(rest));
    } else {
      file.buffers.release(rest);
    }
    file.closed();
  }

  private void sendFullParts() throws IOException {
    if (opensAhead) {
      uploads.awaitOpen(file, progress);
    } else if (!session.isOpen()) {
      session.open();
    }
    while (current.length() > 0) {
      target = session.sizeOf(nextPart);
      if (current.length() < target) {
        break;
      }
      PartBuffer whole = current;
      current = copy(whole, target, whole.length() - target);
      PartBuffer part = truncate(whole, target);
      int number = nextPart++;
      uploads.begin(file, target, session.isWide(number), progress,
          () -> Collections.singletonList(send(number, part)));
    }
  }

  /** What is left after the full parts, which is a part, or a few where the daemon's are small. */
  private List<UploadedPart> sendRest(PartBuffer rest) throws IOException {
    if (opensAhead) {
      uploads.awaitOpen(file, Progress.NONE);
    } else if (!session.isOpen()) {
      session.openClosed(PartChecksums.of(expectedChecksum, rest), uploads.opens);
    }
    if (rest.length() <= session.sizeOf(nextPart)) {
      return Collections.singletonList(send(nextPart, rest));
    }
    List<UploadedPart> sent = new ArrayList<>();
    for (long from = 0; from < rest.length(); ) {
      long count = Math.min(rest.length() - from, session.sizeOf(nextPart));
      sent.add(send(nextPart++, copy(rest, from, count)));
      from += count;
    }
    file.buffers.release(rest);
    return sent;
  }

  /** A failure stops the file, which releases all of its buffers. */
  private UploadedPart send(int number, PartBuffer part) throws IOException {
    UploadedPart stored = uploader.upload(number, part);
    file.buffers.release(part);
    return stored;
  }

  /** Only a file's first buffer is too long, and only if parts are smaller than was assumed. */
  private PartBuffer truncate(PartBuffer buffer, long length) throws IOException {
    if (buffer.length() == length) {
      return buffer;
    }
    PartBuffer head = copy(buffer, 0, length);
    file.buffers.release(buffer);
    return head;
  }

  private PartBuffer copy(PartBuffer buffer, long from, long count) throws IOException {
    PartBuffer copy = file.buffers.allocate(space);
    if (count > 0) {
      buffer.copyTo(copy, from, count);
    }
    return copy;
  }

  private void requireWritable() throws IOException {
    if (closed) {
      throw new IOException("The stream is closed: " + file.uri);
    }
    file.requireWritable();
  }
}

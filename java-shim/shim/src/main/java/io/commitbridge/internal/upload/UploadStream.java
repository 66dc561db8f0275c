package io.commitbridge.internal.upload;

import com.google.protobuf.ByteString;
import io.commitbridge.internal.daemon.Progress;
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
  private final AttemptUploads uploads;
  private final Progress progress;
  private PartBuffer current = new PartBuffer();
  private long target = ASSUMED_PART_BYTES;
  private int nextPart = 1;
  private long total;
  private boolean closed;

  UploadStream(OutputFile file, UploadSession session, PartUploader uploader, AttemptFiles attempt,
      Progress progress) {
    this.file = file;
    this.session = session;
    this.uploader = uploader;
    inline = attempt.inline;
    uploads = attempt.uploads;
    this.progress = progress;
  }

  @Override
  public void write(int value) throws IOException {
    requireWritable();
    current.write(value);
    grew(1);
  }

  @Override
  public void write(byte[] bytes, int offset, int count) throws IOException {
    int from = offset;
    int left = count;
    do {
      requireWritable();
      int taken = (int) Math.min(left, target - current.length());
      current.write(bytes, from, taken);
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
    } catch (IOException | RuntimeException e) {
      throw file.failed(e);
    } catch (Error e) {
      file.failed(e);
      throw e;
    }
  }

  private void handOver(PartBuffer rest) throws IOException {
    file.requireWritable();
    if (!session.isOpen() && inline.take(total)) {
      file.closedInline(contentOf(rest));
      return;
    }
    if (rest.length() > 0 || total == 0) {
      uploads.begin(file, rest.length(), progress, () -> sendRest(rest));
    }
    file.closed();
  }

  private static ByteString contentOf(PartBuffer buffer) throws IOException {
    ByteString.Output content = ByteString.newOutput((int) buffer.length());
    buffer.writeTo(content, 0, buffer.length());
    return content.toByteString();
  }

  private void sendFullParts() throws IOException {
    if (!session.isOpen()) {
      session.open(UploadSession.SIGN_AHEAD);
    }
    PartBuffer buffer = current;
    long from = 0;
    while (from < buffer.length()) {
      target = session.sizeOf(nextPart);
      if (buffer.length() - from < target) {
        break;
      }
      sendPart(nextPart++, buffer, from, target);
      from += target;
    }
    if (from > 0) {
      current = buffer.tail(from);
    }
  }

  private void sendPart(int number, PartBuffer buffer, long from, long count) throws IOException {
    uploads.begin(file, count, progress,
        () -> Collections.singletonList(uploader.upload(number, buffer, from, count)));
  }

  /** What is left after the full parts, which is a part, or a few where the daemon's are small. */
  private List<UploadedPart> sendRest(PartBuffer rest) throws IOException {
    if (AttemptUploads.isSmall(file)) {
      session.openWithOthers(uploads.opens);
    } else if (!session.isOpen()) {
      session.open(1);
    }
    List<UploadedPart> sent = new ArrayList<>();
    long from = 0;
    do {
      long count = Math.min(rest.length() - from, session.sizeOf(nextPart));
      sent.add(uploader.upload(nextPart++, rest, from, count));
      from += count;
    } while (from < rest.length());
    return sent;
  }

  private void requireWritable() throws IOException {
    if (closed) {
      throw new IOException("The stream is closed: " + file.uri);
    }
    file.requireWritable();
  }
}

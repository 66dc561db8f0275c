package io.commitbridge.internal.upload;

import com.google.protobuf.ByteString;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.proto.v1.ClosedFile;
import io.commitbridge.proto.v1.InlineFile;
import io.commitbridge.proto.v1.PendingFile;
import io.commitbridge.proto.v1.UploadedPart;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.zip.CRC32;

/**
 * One file of an attempt. Its writer closes it, its bytes arrive at the store, in any order; after both
 * it's whole. Or it fails, or is given up.
 */
final class OutputFile {
  /** See {@link WorkPath.Location#key()}. */
  final String key;
  final String uri;
  final FileBuffers buffers = new FileBuffers();
  /** Reaches zero when the upload is ready for parts, or the file is stopped. */
  final CountDownLatch opening = new CountDownLatch(1);
  private final long createdAt = System.currentTimeMillis();
  private volatile long length;
  private PartUploader uploader;
  private PendingFile pending;
  private List<UploadedPart> parts = new ArrayList<>();
  /** Uploads that were begun and aren't done. */
  private int inFlight;
  private boolean open = true;
  private ClosedFile whole;
  private volatile IOException failure;
  /** Nothing is sent any more. */
  private volatile boolean stopped;
  private volatile boolean abandoned;

  OutputFile(String key, String uri) {
    this.key = key;
    this.uri = uri;
  }

  synchronized void sentBy(PartUploader sender) {
    uploader = sender;
  }

  /**
   * Keeps the upload, as soon as it's open.
   *
   * @return false where the file was given up meanwhile: the caller aborts the upload
   */
  synchronized boolean opened(PendingFile upload) {
    pending = upload;
    return !abandoned;
  }

  void grew(long bytes) {
    length = bytes;
  }

  /** Some of its bytes are on their way; without {@link #stored} it never becomes whole. */
  synchronized void begun() {
    inFlight++;
  }

  /** What was begun is at the store. */
  synchronized void stored(List<UploadedPart> some) {
    parts.addAll(some);
    inFlight--;
    completeIfWhole();
  }

  /** All bytes are on their way, or at the store. */
  synchronized void closed() {
    open = false;
    completeIfWhole();
  }

  private void completeIfWhole() {
    // The writer may close an empty file inline before the thread that opened its upload gets here.
    if (!open && inFlight == 0 && !stopped && whole == null) {
      parts.sort(Comparator.comparingInt(UploadedPart::getPartNumber));
      whole = ClosedFile.newBuilder().setPending(pending).addAllParts(parts).build();
      // An attempt may have many files, and each waits for commitTask.
      parts = null;
      uploader = null;
    }
  }

  /** All bytes are here, and travel with commitTask. */
  synchronized void closedInline(ByteString content) throws IOException {
    requireWritable();
    open = false;
    CRC32 crc = new CRC32();
    content.asReadOnlyByteBufferList().forEach(crc::update);
    whole = ClosedFile.newBuilder().setInline(
        InlineFile.newBuilder().setUri(uri).setContent(content).setCrc32((int) crc.getValue()))
        .build();
    uploader = null;
  }

  /** What it takes of the attempt's {@link InlineBudget}. */
  synchronized long inlineBytes() {
    return whole == null ? 0 : whole.getInline().getContent().size();
  }

  /**
   * It can't become whole any more, so nothing more of it is sent.
   *
   * @return what to throw
   */
  IOException failed(Throwable why) {
    synchronized (this) {
      if (failure == null && !stopped) {
        failure = why instanceof IOException
            ? (IOException) why : new IOException("Writing " + uri + " failed: " + why, why);
      }
    }
    stop();
    return failure == null ? givenUp() : again(failure);
  }

  /** Throws what it failed by, unless nobody wants it any more. */
  void requireNotFailed() throws IOException {
    if (failure != null && !abandoned) {
      throw again(failure);
    }
  }

  /** Throws where more bytes would be for nothing. */
  void requireWritable() throws IOException {
    // Read first, or an upload that fails between the two checks is reported as a deleted file.
    boolean wasStopped = stopped;
    requireNotFailed();
    if (wasStopped) {
      throw givenUp();
    }
  }

  synchronized boolean isUploading() {
    return inFlight > 0;
  }

  boolean isStopped() {
    return stopped;
  }

  private IOException givenUp() {
    return new IOException("Cannot write " + uri + ": the file was deleted or overwritten, or its"
        + " task attempt has ended");
  }

  /** An exception of its own for each call, since callers add suppressed ones to what they catch. */
  private static IOException again(IOException first) {
    if (first instanceof InterruptedIOException) {
      return first;
    }
    if (first instanceof CommitbridgeException) {
      return new CommitbridgeException(
          ((CommitbridgeException) first).getReason(), first.getMessage(), first);
    }
    return new IOException(first.getMessage(), first);
  }

  long length() {
    return length;
  }

  long createdAt() {
    return createdAt;
  }

  /** Called by commitTask, once no upload is in flight. */
  synchronized ClosedFile toClosedFile() throws IOException {
    requireNotFailed();
    if (whole == null) {
      // On a heap that is full a thread may end before it can say why.
      throw new IOException("The task can't be committed: " + uri
          + (open ? " is still open" : " was not uploaded completely, and no error was recorded"));
    }
    return whole;
  }

  /** Cancels the uploads in flight. The file cannot be resumed. */
  void stop() {
    PartUploader sender;
    synchronized (this) {
      stopped = true;
      sender = uploader;
      uploader = null;
    }
    // Outside the lock: the threads that send report to this object.
    if (sender != null) {
      sender.stop();
    }
    opening.countDown();
    buffers.releaseAll();
  }

  /** Gives it up; returns the upload, or null where none is open yet. */
  PendingFile abandon() {
    synchronized (this) {
      abandoned = true;
    }
    stop();
    synchronized (this) {
      return pending;
    }
  }
}

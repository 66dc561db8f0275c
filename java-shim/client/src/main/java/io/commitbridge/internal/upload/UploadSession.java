package io.commitbridge.internal.upload;

import com.google.protobuf.ByteString;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.OpenFileResponse;
import io.commitbridge.proto.v1.PartChecksum;
import io.commitbridge.proto.v1.PendingFile;
import io.commitbridge.proto.v1.SignPartsRequest;
import io.commitbridge.proto.v1.SignedPart;
import io.commitbridge.proto.v1.TaskAttemptRef;
import io.commitbridge.proto.v1.UploadPartHeader;
import io.commitbridge.proto.v1.UploadedPart;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the daemon knows of one file: its upload, and URLs that its parts may be sent to. One thread
 * opens it. After that, its parts are checksummed concurrently.
 */
final class UploadSession {
  private static final Logger LOG = LoggerFactory.getLogger(UploadSession.class);
  private static final int SIGN_AHEAD = 8;
  /** Without its checksum, a part gets only its size, which costs the daemon little. */
  private static final int SIZES_AHEAD = 16;
  private static final int MOST_SIGNED_AT_ONCE = 64;
  private static final int USUAL_MAX_PARTS = 10_000;
  /** A URL that is about to expire isn't worth a try. */
  private static final long EXPIRY_MARGIN_MS = 10_000;

  private final DaemonClient client;
  private final JobRef job;
  private final TaskAttemptRef attempt;
  private final OutputFile file;
  private final Settings settings;
  private final Map<Integer, SignedPart> signed = new ConcurrentHashMap<>();
  /** The checksums of the parts that wait for a URL. */
  private final ConcurrentNavigableMap<Integer, PartChecksum> unsigned =
      new ConcurrentSkipListMap<>();
  private final Object signing = new Object();
  private volatile PendingFile pending;

  UploadSession(DaemonClient client, JobRef job, TaskAttemptRef attempt, OutputFile file,
      Settings settings) {
    this.settings = settings;
    this.client = client;
    this.job = job;
    this.attempt = attempt;
    this.file = file;
  }

  String uri() {
    return file.uri;
  }

  boolean isOpen() {
    return pending != null;
  }

  /** For a file that is still being written. */
  void open() throws IOException {
    take(client.openFile(request(SIGN_AHEAD)));
  }

  /** For a file that has no bytes yet, and most likely gets one part. */
  void openAhead() throws IOException {
    take(client.openFile(request(1)));
  }

  /** For a file that is closed, and most likely has one part. The checksum may be empty. */
  void openClosed(PartChecksum ofFile, SharedOpens opens) throws IOException {
    OpenFileRequest.Builder request = request(1).addFirstPartChecksums(ofFile);
    take(AttemptUploads.isSmall(file) ? opens.open(client, request, file) : client.openFile(request));
    if (signsChecksums() && file.length() > sizeOf(1)) {
      // The URL is signed for the whole file's bytes, so the store would reject the first part.
      signed.put(1, signed.get(1).toBuilder().clearUrl().build());
    }
  }

  private boolean signsChecksums() {
    return pending.getPartChecksumValue() != 0;
  }

  private OpenFileRequest.Builder request(int partsToSign) {
    return OpenFileRequest.newBuilder().setJob(job).setAttempt(attempt).setUri(file.uri)
        .setPartsToSign(partsToSign).setSendsChecksums(true)
        .setParallelParts(settings.uploadParallelism > 1);
  }

  private void take(OpenFileResponse opened) throws IOException {
    if (!file.opened(opened.getFile())) {
      abort(opened.getFile());
      file.requireWritable();
    }
    pending = opened.getFile();
    keep(opened.getSignedPartsList());
    file.opening.countDown();
  }

  /** Whether its parts go through the daemon; once it's open. */
  boolean isStreamed() {
    return pending.getStreamed();
  }

  /** Whether the daemon keeps the parts small for parallel uploads. The upload must be open. */
  boolean isParallel() {
    return pending.getParallelParts();
  }

  /**
   * Whether this part may be in flight with more parts than usual. A file's first two parts may
   * not, so that a task with many files of a few parts holds little memory.
   */
  boolean isWide(int number) {
    return number > 2 && isParallel() && !settings.isUploadParallelismSet;
  }

  /** See {@link DaemonClient#uploadPart}. Several at a time. */
  UploadedPart stream(int number, List<ByteString> data, long size, int crc32,
      Consumer<Future<?>> onTry) throws IOException {
    UploadedPart stored = client.uploadPart(header(number, size, crc32), data, onTry);
    done(number);
    return stored;
  }

  private UploadPartHeader header(int number, long size, int crc32) {
    return UploadPartHeader.newBuilder().setJob(job).setAttempt(attempt).setFile(pending)
        .setPartNumber(number).setSizeBytes(size).setCrc32(crc32).build();
  }

  /** A URL for the part. */
  SignedPart part(int number, PartBuffer bytes) throws IOException {
    SignedPart known = signed.get(number);
    return known == null || known.getUrl().isEmpty() || isExpiring(known)
        ? sign(number, bytes) : known;
  }

  /** Another URL for a part whose URL the store refused. */
  SignedPart signAgain(int number, PartBuffer bytes, SignedPart refused) throws IOException {
    SignedPart known = signed.get(number);
    // Another thread may have signed a batch that holds this part.
    return known == null || known.equals(refused) ? sign(number, bytes) : known;
  }

  /** Bytes that the part must have, unless it's the last one. */
  long sizeOf(int number) throws IOException {
    SignedPart known = signed.get(number);
    int ahead = signsChecksums() ? SIZES_AHEAD : SIGN_AHEAD;
    long size = (known == null ? sign(signRequest(number, ahead)) : known).getSizeBytes();
    if (size <= 0) {
      throw new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
          "The daemon returned no size for part " + number + " of " + file.uri + ". Use a jar and a"
          + " daemon from the same release");
    }
    return size;
  }

  void done(int number) {
    signed.remove(number);
  }

  private SignPartsRequest.Builder signRequest(int number, int wanted) {
    int count = Math.max(1, Math.min(wanted, USUAL_MAX_PARTS + 1 - number));
    return SignPartsRequest.newBuilder().setJob(job).setAttempt(attempt).setFile(pending)
        .setFirstPartNumber(number).setCount(count);
  }

  private SignedPart sign(int number, PartBuffer bytes) throws IOException {
    if (!signsChecksums()) {
      return sign(signRequest(number, SIGN_AHEAD));
    }
    unsigned.put(number, PartChecksums.of(pending.getPartChecksum(), bytes));
    // The parts that fill up during one call share the next one. A busy daemon thus gets fewer
    // calls, and no part waits for another one to fill.
    synchronized (signing) {
      while (unsigned.containsKey(number)) {
        file.requireWritable();
        int first = unsigned.firstKey();
        signTogether(new TreeMap<>(unsigned.subMap(first, first + MOST_SIGNED_AT_ONCE)));
      }
    }
    return requireSigned(number);
  }

  private void signTogether(SortedMap<Integer, PartChecksum> checksums) throws IOException {
    int first = checksums.firstKey();
    int last = checksums.lastKey();
    SignPartsRequest.Builder request = signRequest(first, 1).setCount(last - first + 1);
    for (int number = first; number <= last; number++) {
      request.addChecksums(checksums.getOrDefault(number, PartChecksum.getDefaultInstance()));
    }
    sign(request);
    unsigned.keySet().removeAll(checksums.keySet());
  }

  private SignedPart sign(SignPartsRequest.Builder request) throws IOException {
    keep(client.signParts(request.build()).getSignedPartsList());
    return requireSigned(request.getFirstPartNumber());
  }

  private SignedPart requireSigned(int number) throws IOException {
    SignedPart part = signed.get(number);
    if (part == null) {
      throw new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
          "The daemon's SignParts response lacks part " + number + " of " + file.uri);
    }
    return part;
  }

  private void keep(List<SignedPart> parts) {
    for (SignedPart part : parts) {
      // A size in the response for an earlier part must not replace the URL that this part just got.
      signed.merge(part.getPartNumber(), part, (old, next) -> next.getUrl().isEmpty() ? old : next);
    }
  }

  private static boolean isExpiring(SignedPart part) {
    long expiresMs = part.getExpireTime().getSeconds() * 1000;
    return part.hasExpireTime() && System.currentTimeMillis() > expiresMs - EXPIRY_MARGIN_MS;
  }

  /** Aborts the open upload of a file that is sent inline instead. */
  void discard() {
    abort(pending);
  }

  private void abort(PendingFile upload) {
    try {
      client.abortFile(job, attempt, upload);
    } catch (IOException e) {
      LOG.warn("Could not abort an unused upload. The daemon aborts it when the"
          + " job ends: uri={} error={}", file.uri, e.getMessage());
    }
  }
}

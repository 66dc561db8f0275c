package io.commitbridge.internal.upload;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.SignedPart;
import io.commitbridge.proto.v1.UploadedPart;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a part from its buffer until the store has it, or until that makes no sense any more. */
final class PartUploader {
  private static final Logger LOG = LoggerFactory.getLogger(PartUploader.class);
  private static final int MAX_REFUSED = 3;
  private static final long MAX_TIMEOUT_FACTOR = 4;

  private final Settings settings;
  private final UploadSession session;
  private final PartPut put;
  private final CountDownLatch stopped = new CountDownLatch(1);
  /** Calls that take parts through the daemon, by the number of the part. */
  private final Map<Integer, Future<?>> streams = new ConcurrentHashMap<>();
  /**
   * The first tries of a file's parts share this lock, and a part that is retried holds it alone.
   * On a slow link or a throttling store, the other parts could otherwise fail each of its retries.
   */
  private final ReadWriteLock sharedTurns = new ReentrantReadWriteLock(true);
  /** After a stall, wide parts are sent alone. On a slow link, they would all stall again. */
  private volatile boolean hasStalled;

  PartUploader(Settings settings, UploadSession session) {
    this.settings = settings;
    this.session = session;
    this.put = new PartPut(settings);
  }

  /** Cancels the uploads in flight, and sends no further part. */
  void stop() {
    put.stop();
    stopped.countDown();
    streams.values().forEach(call -> call.cancel(true));
  }

  UploadedPart upload(int number, PartBuffer buffer) throws IOException {
    return session.isStreamed() ? stream(number, buffer) : put(number, buffer);
  }

  private UploadedPart stream(int number, PartBuffer buffer) throws IOException {
    try {
      return session.stream(number, buffer.slices(), buffer.length(), buffer.crc32(), call -> {
        streams.put(number, call);
        if (stopped.getCount() == 0) {
          call.cancel(true);
        }
      });
    } finally {
      streams.remove(number);
    }
  }

  private UploadedPart put(int number, PartBuffer buffer) throws IOException {
    SignedPart signed;
    PartPut.Answer answer;
    // Few large parts are in flight at once, so each of them gets a lock that no other part uses.
    ReadWriteLock turns = session.isParallel() ? sharedTurns : new ReentrantReadWriteLock();
    Lock first = take(hasStalled && session.isWide(number) ? turns.writeLock() : turns.readLock());
    try {
      signed = session.part(number, buffer);
      answer = send(signed, buffer, settings.uploadReadTimeoutMs);
    } finally {
      first.unlock();
    }
    if (answer.isStored()) {
      return stored(number, buffer, answer);
    }
    if (!answer.mayRepeat() && !answer.isSignatureRefused()) {
      throw failed(number, answer.text, answer.advice());
    }
    if (answer.isStalled()) {
      hasStalled = true;
    }
    Lock alone = take(turns.writeLock());
    try {
      return stored(number, buffer, retry(number, buffer, signed, answer));
    } finally {
      alone.unlock();
    }
  }

  private Lock take(Lock lock) throws IOException {
    try {
      lock.lockInterruptibly();
      return lock;
    } catch (InterruptedException e) {
      throw Retry.interrupted("Uploading " + session.uri());
    }
  }

  private UploadedPart stored(int number, PartBuffer buffer, PartPut.Answer answer)
      throws IOException {
    session.done(number);
    if (answer.etag == null) {
      throw failed(number, "the store's response has no ETag header", "");
    }
    return UploadedPart.newBuilder().setPartNumber(number).setEtag(answer.etag)
        .setSizeBytes(buffer.length()).build();
  }

  /** Returns the response that stored the part. The retry window starts with this call. */
  private PartPut.Answer retry(int number, PartBuffer buffer, SignedPart firstUrl,
      PartPut.Answer firstAnswer) throws IOException {
    SignedPart signed = firstUrl;
    long firstFailure = Retry.nowMs();
    int failures = 0;
    int refused = 0;
    long timeoutMs = settings.uploadReadTimeoutMs;
    long windowMs = settings.uploadRetryTimeoutMs;
    PartPut.Answer answer = firstAnswer;
    for (; !answer.isStored(); answer = send(signed, buffer, timeoutMs)) {
      long now = Retry.nowMs();
      failures++;
      LOG.debug("A part was not stored: uri={} part={} failures={} answer={}", session.uri(),
          number, failures, answer.text);
      if (answer.isSignatureRefused() && refused < MAX_REFUSED) {
        refused++;
        pause(refused == 1 ? 0 : Retry.delayMs(refused));
        signed = session.signAgain(number, buffer, signed);
        continue;
      }
      if (!answer.mayRepeat()) {
        throw failed(number, answer.text, answer.advice());
      }
      if (answer.isStalled()) {
        // Java cannot see bytes leave the buffers of its socket or of a proxy, so a very slow link
        // looks stalled. The next try waits longer, and the added time does not cost the part a try.
        windowMs += timeoutMs - settings.uploadReadTimeoutMs;
        timeoutMs = Math.min(2 * timeoutMs, MAX_TIMEOUT_FACTOR * settings.uploadReadTimeoutMs);
      }
      long left = firstFailure + windowMs - now;
      if (left <= 0) {
        throw failed(number, answer.text + "; tried " + failures + " times in "
            + (now - firstFailure) / 1000 + " s", ". Check that this host can reach the store. If"
            + " the store recovers slowly, raise " + ConfKeys.UPLOAD_RETRY_TIMEOUT + ". If only the"
            + " daemon can reach it, set " + ConfKeys.DATA_PLANE + "=stream");
      }
      pause(Math.min(left, Retry.delayMs(failures)));
      // A store that refuses early cuts the connection, and its 403 is lost, so sign again.
      signed = answer.status < 0 && failures > 1
          ? session.signAgain(number, buffer, signed) : session.part(number, buffer);
    }
    return answer;
  }

  private PartPut.Answer send(SignedPart part, PartBuffer buffer, long timeoutMs)
      throws IOException {
    return new PartRoutes(settings, session.uri())
        .send(proxy -> put.send(part, buffer, timeoutMs, proxy));
  }

  private CommitbridgeException failed(int number, String what, String advice) {
    return new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
        "Part " + number + " of " + session.uri() + " could not be stored: " + what + advice);
  }

  /** Ends early where it was stopped: the next PUT says so. */
  private void pause(long ms) throws IOException {
    try {
      stopped.await(ms, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw Retry.interrupted("Uploading " + session.uri());
    }
  }
}

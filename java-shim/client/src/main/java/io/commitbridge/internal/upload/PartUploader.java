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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a part from its buffer until the store has it, or until that makes no sense any more. */
final class PartUploader {
  private static final Logger LOG = LoggerFactory.getLogger(PartUploader.class);
  private static final int MAX_REFUSED = 5;
  private static final long MAX_TIMEOUT_FACTOR = 4;

  private final Settings settings;
  private final UploadSession session;
  private final PartPut put;
  private final CountDownLatch stopped = new CountDownLatch(1);
  /** Calls that take parts through the daemon, by the number of the part. */
  private final Map<Integer, Future<?>> streams = new ConcurrentHashMap<>();
  private final SendWindow window;

  PartUploader(Settings settings, UploadSession session, SendWindow window) {
    this.settings = settings;
    this.session = session;
    this.window = window;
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
    PartPut.Answer answer = new Tries(number, buffer).run();
    session.done(number);
    if (answer.etag == null) {
      throw failed(number, "the store's response has no ETag header", "");
    }
    return UploadedPart.newBuilder().setPartNumber(number).setEtag(answer.etag)
        .setSizeBytes(buffer.length()).build();
  }

  /** The tries of one part. */
  private final class Tries {
    private final int number;
    private final PartBuffer buffer;
    private boolean isInWindow;
    private int failures;
    private int refusals;
    private long timeoutMs = settings.uploadReadTimeoutMs;
    private long firstFailureMs;
    /** The time that does not count against the retry timeout. */
    private long excusedMs;

    Tries(int number, PartBuffer buffer) {
      this.number = number;
      this.buffer = buffer;
    }

    /** Returns the response that stored the part. */
    PartPut.Answer run() throws IOException {
      try {
        enterWindow();
        SignedPart signed = session.part(number, buffer);
        PartPut.Answer answer = send(signed, false);
        firstFailureMs = Retry.nowMs();
        excusedMs = 0;
        while (!answer.isStored()) {
          long delayMs = delayAfter(answer);
          isInWindow = window.keepsPlaceAfter(answer);
          pause(delayMs);
          enterWindow();
          signed = answer.isSignatureRefused()
              ? session.signAgain(number, buffer, signed) : session.part(number, buffer);
          // A store that refuses a part early resets the connection, which destroys its response.
          answer = send(signed, answer.status < 0 || answer.isSignatureRefused());
        }
        return answer;
      } finally {
        if (isInWindow) {
          window.leave();
        }
      }
    }

    private void enterWindow() throws IOException {
      long startMs = Retry.nowMs();
      long storedBefore = window.storedParts();
      try {
        isInWindow = isInWindow || window.enter(() -> stopped.getCount() == 0);
      } catch (InterruptedException e) {
        throw Retry.interrupted("Uploading " + session.uri());
      }
      if (!isInWindow) {
        throw PartPut.stopped();
      }
      // If no part was stored during the wait, the store is not busy but down.
      excusedMs += window.storedParts() > storedBefore ? Retry.nowMs() - startMs : 0;
    }

    private PartPut.Answer send(SignedPart part, boolean asksFirst) throws IOException {
      long startMs = Retry.nowMs();
      PartPut.Answer answer = new PartRoutes(settings, session.uri())
          .send(part.getUrl(), proxy -> put.send(part, buffer, timeoutMs, asksFirst, proxy));
      long quickMs = settings.uploadReadTimeoutMs / 2;
      window.note(answer, quickMs == 0 || Retry.nowMs() - startMs < quickMs);
      return answer;
    }

    /** Returns the pause before the next try, and throws if there must be none. */
    private long delayAfter(PartPut.Answer answer) throws IOException {
      failures++;
      LOG.debug("A part was not stored: uri={} part={} failures={} answer={}", session.uri(),
          number, failures, answer.text);
      if (answer.isSignatureRefused() && refusals++ < MAX_REFUSED) {
        return refusals == 1 ? 0 : Retry.delayMs(refusals);
      }
      if (!answer.mayRepeat()) {
        throw failed(number, answer.text, answer.advice());
      }
      if (answer.isStalled()) {
        // Java cannot see bytes leave the buffers of its socket or of a proxy, so a very slow link
        // looks stalled. The next try waits longer, and the added time costs the part no try.
        excusedMs += timeoutMs - settings.uploadReadTimeoutMs;
        timeoutMs = Math.min(2 * timeoutMs, MAX_TIMEOUT_FACTOR * settings.uploadReadTimeoutMs);
      }
      long triedMs = Retry.nowMs() - firstFailureMs;
      long leftMs = settings.uploadRetryTimeoutMs + excusedMs - triedMs;
      if (leftMs <= 0) {
        window.open();
        throw failed(number, answer.text + "; tried " + failures + " times in " + triedMs / 1000
            + " s", ". Check that this host can reach the store. If the store recovers slowly,"
            + " raise " + ConfKeys.UPLOAD_RETRY_TIMEOUT + ". If only the daemon can reach it, set "
            + ConfKeys.DATA_PLANE + "=stream");
      }
      return Math.min(leftMs, Retry.delayMs(failures));
    }
  }

  private CommitbridgeException failed(int number, String what, String advice) {
    return new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
        "Part " + number + " of " + session.uri() + " could not be stored: " + what + advice);
  }

  /** Ends early if the upload is stopped. The next try then reports that. */
  private void pause(long ms) throws IOException {
    try {
      stopped.await(ms, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw Retry.interrupted("Uploading " + session.uri());
    }
  }
}

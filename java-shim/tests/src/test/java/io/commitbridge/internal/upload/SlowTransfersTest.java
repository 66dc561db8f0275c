package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.FakeClock;
import io.commitbridge.proto.v1.GetServerInfoRequest;
import io.commitbridge.proto.v1.UploadPartRequest;
import io.commitbridge.testing.Await;
import io.commitbridge.testing.FakeDaemon;
import io.grpc.Context;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A slow transfer succeeds, and a stalled one times out. */
@Timeout(120)
class SlowTransfersTest extends UploadFixture {
  @Test
  void streamedPartHasNoDeadlineWhileTheDaemonResponds() throws IOException {
    conf.set(ConfKeys.UPLOAD_MEMORY, "100k");
    streamWithoutRetries();
    daemon.onNext("UploadPart", request -> {
      assertNull(Context.current().getDeadline());
      Await.until(() -> daemon.calls(GetServerInfoRequest.class).size() >= 2);
    });
    write(work, "x", bytes(MIB));
    committed();
    assertArrayEquals(bytes(MIB), daemon.calls(UploadPartRequest.class).stream()
        .map(UploadPartRequest::getData).reduce(ByteString.EMPTY, ByteString::concat)
        .toByteArray());
  }

  @Test
  void streamedPartTimesOutIfTheDaemonHangs() throws IOException {
    conf.set(ConfKeys.RPC_TIMEOUT, "1s");
    streamWithoutRetries();
    daemon.onNext("UploadPart", FakeDaemon.HANG).onNext("GetServerInfo", FakeDaemon.HANG);
    assertFailsWith("made no progress");
  }

  @Test
  void directPartSucceedsIfBuffersHideItsProgressForLongerThanTheTimeout() throws IOException {
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "300ms");
    store.reports = (body, headers) ->
        Uninterruptibles.sleepUninterruptibly(450, TimeUnit.MILLISECONDS);
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
  }

  @Test
  void directPartTimesOutIfTheStoreNeverResponds() throws IOException {
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "300ms");
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "50ms");
    store.gate = new Semaphore(0);
    assertFailsWith("timed out");
  }

  @Test
  void slowConnectionGetsSmallWritesSoThatItsProgressShows() throws IOException {
    FakeClock clock = FakeClock.install();
    List<Integer> sizes = new ArrayList<>();
    OutputStream slow = new FilterOutputStream(new ByteArrayOutputStream()) {
      @Override
      public void write(byte[] bytes, int offset, int count) throws IOException {
        clock.advance(sizes.isEmpty() ? 400 : 0);
        sizes.add(count);
      }
    };
    StallTimer timer = new StallTimer(10_000, () -> { });
    timer.watch(slow).write(new byte[MIB]);
    timer.close();
    assertEquals(Collections.nCopies(128, 8 * 1024), sizes);
  }

  private void streamWithoutRetries() throws IOException {
    conf.set(ConfKeys.DATA_PLANE, "stream");
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "0s");
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "1ms");
  }

  private void assertFailsWith(String text) throws IOException {
    write(work, "x", bytes(1000));
    IOException e = assertThrows(IOException.class, this::committed);
    assertTrue(e.getMessage().contains(text), e.getMessage());
  }
}

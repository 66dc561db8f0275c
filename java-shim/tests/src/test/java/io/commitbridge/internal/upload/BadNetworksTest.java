package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.testing.Await;
import io.commitbridge.testing.FakeStore;
import io.commitbridge.testing.TestCertificate;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Uploads beside nodes that are down, stall, throttle or refuse. */
@Timeout(120)
class BadNetworksTest extends UploadFixture {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final int PART = 1000;
  private final List<Socket> accepted = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private interface Handler {
    void handle(Socket connection) throws IOException;
  }

  @BeforeEach
  void useParallelParts() {
    daemon.knowsParallelParts = true;
    daemon.partBytes = MIB;
  }

  @AfterEach
  void disconnect() {
    threads.shutdownNow();
    accepted.forEach(IOUtils::closeSocket);
  }

  private void serve(String scheme, ServerSocket server, Handler handler) {
    store.origin = scheme + "://127.0.0.1:" + server.getLocalPort();
    threads.submit(() -> {
      while (true) {
        Socket connection = server.accept();
        accepted.add(connection);
        handler.handle(connection);
      }
    });
  }

  private static String readHead(Socket connection) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) new DataInputStream(connection.getInputStream()).readByte());
    }
    return head.toString();
  }

  /** Reads one part, and answers it without a body. */
  private static void answer(Socket connection, String status) throws IOException {
    readHead(connection);
    new DataInputStream(connection.getInputStream()).readFully(new byte[PART]);
    connection.getOutputStream().write(("HTTP/1.1 " + status + "\r\nContent-Length: 0\r\n\r\n")
        .getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void partGoesToTheSecondAddressIfTheFirstIsDown() throws IOException {
    store.origin = store.origin.replace("127.0.0.1", "two-nodes.test");
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
  }

  @Test
  void retryLeavesAnAddressThatResetsOrAnswersWith503() throws Exception {
    int port = URI.create(store.origin).getPort();
    reopen(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1m");
    try (ServerSocket resets = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.3"));
        ServerSocket refuses = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.4"))) {
      serve("http", resets, Socket::close);
      serve("http", refuses, connection -> {
        while (true) {
          answer(connection, "503 Unavailable");
        }
      });
      for (String host : Arrays.asList("resets.test", "answers-503.test")) {
        int before = store.puts.size();
        store.origin = "http://" + host + ":" + port;
        write(work, host, bytes(PART));
        Await.until(() -> store.puts.size() > before);
      }
      assertEquals(2, committedFiles().size());
      assertEquals(2, accepted.size());
    }
  }

  @Test
  void addressThatFailsTheHandshakeIsTriedLast(@TempDir java.nio.file.Path folder)
      throws Exception {
    SSLContext usual = SSLContext.getDefault();
    SSLContext tls = new TestCertificate(folder, "fails-handshakes.test").context();
    SSLContext.setDefault(tls);
    try (ServerSocket good = tls.getServerSocketFactory().createServerSocket(0, 50, LOOPBACK);
        ServerSocket bad =
            new ServerSocket(good.getLocalPort(), 50, InetAddress.getByName("127.0.0.5"))) {
      serve("https", bad, Socket::close);
      serve("https", good, connection -> answer(connection, "200 OK\r\nETag: e"));
      store.origin = store.origin.replace("127.0.0.1", "fails-handshakes.test");
      write(work, "x", bytes(PART));
      assertEquals(1, committed().getPartsCount());
      assertEquals(LOOPBACK, StoreAddresses.RESOLVER.resolve("fails-handshakes.test")[0]);
    } finally {
      SSLContext.setDefault(usual);
    }
  }

  @Test
  void uploadsChangeNoSettingOfTheJvm() throws IOException {
    write(work, "x", bytes(1000));
    assertEquals(1, committed().getPartsCount());
    assertNull(System.getProperty("http.maxConnections"));
  }

  @Test
  void earlyRefusalIsReportedWithItsReason() throws IOException {
    daemon.partBytes = 16 * MIB;
    String body = "<Error><Code>AccessDenied</Code><Message>VPC endpoint</Message></Error>";
    try (ServerSocket server = new ServerSocket(0, 50, LOOPBACK)) {
      serve("http", server, connection -> {
        readHead(connection);
        connection.getOutputStream().write(("HTTP/1.1 403 Forbidden\r\nContent-Length: "
            + body.length() + "\r\n\r\n" + body).getBytes(StandardCharsets.US_ASCII));
        connection.close();
      });
      reopen(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
      write(work, "x", bytes(15 * MIB));
      String message = assertThrows(IOException.class, this::committed).getMessage();
      assertTrue(message.contains("403 AccessDenied (VPC endpoint)"), message);
    }
  }

  @Test
  void signedUrlIsSentByteForByte() throws IOException {
    String path = "/a//b/../%2e/c%2Fd+e%20f";
    CompletableFuture<String> head = new CompletableFuture<>();
    try (ServerSocket server = new ServerSocket(0, 50, LOOPBACK)) {
      serve("http", server, connection -> head.complete(readHead(connection)));
      store.origin += path;
      write(work, "x", bytes(1000));
      assertTrue(head.join().startsWith("PUT " + path + "/u1/1?X-Amz-Signature="), head.join());
    }
  }

  @Test
  void abortDoesNotWaitForPartsThatAreBlockedInTls(@TempDir java.nio.file.Path folder)
      throws Exception {
    SSLContext usual = SSLContext.getDefault();
    SSLContext tls = new TestCertificate(folder, "store").context();
    SSLContext.setDefault(tls);
    daemon.partBytes = 8 * MIB;
    try (ServerSocket server = tls.getServerSocketFactory().createServerSocket(0, 50, LOOPBACK)) {
      AtomicInteger heads = new AtomicInteger();
      serve("https", server, connection -> heads.addAndGet(readHead(connection).isEmpty() ? 0 : 1));
      reopen(ConfKeys.UPLOAD_PARALLELISM, "32");
      Path path = new Path(work, "x");
      try (OutputStream out = fileSystem(path).create(path)) {
        for (int i = 0; i < 32; i++) {
          out.write(new byte[8 * MIB]);
        }
      }
      Await.until(() -> heads.get() == 32);
      // A graceful close would wait a second or more for each of the 32 writes.
      assertTimeoutPreemptively(
          Duration.ofSeconds(25), () -> committer(task(0, 0)).abortTask(task(0, 0)));
    } finally {
      SSLContext.setDefault(usual);
    }
  }

  @Test
  void throttledPartIsRetriedWhileTheOthersAreInFlight() throws IOException {
    store.gate = new Semaphore(0);
    store.statuses.add(503);
    write(work, "x", bytes(8 * MIB));
    store.awaitPuts(8);
    store.gate.release();
    store.awaitPuts(9);
    store.gate.release(8);
    assertEquals(8, committed().getPartsCount());
    assertArrayEquals(bytes(8 * MIB), store.bytes("u1"));
  }

  @Test
  void concurrencyFallsUnderLastingThrottlingAndRecovers() throws Exception {
    reopen(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
    store.statuses.addAll(Collections.nCopies(1_000, 503));
    Path path = new Path(work, "x");
    try (OutputStream out = fileSystem(path).create(path)) {
      out.write(bytes(8 * MIB));
      store.awaitPuts(30);
      store.gate = new Semaphore(0);
      Await.until(() -> store.inFlight.get() == 2 && threadsIn("enter") == 6);
      store.statuses.clear();
      store.gate.release(1_000);
      out.write(bytes(40 * MIB));
      expectEightAtOnce(out);
    }
    assertEquals(56, committed().getPartsCount());
  }

  @Test
  void partsThatStayThrottledDelayNoOtherFile() throws Exception {
    reopen(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
    String healthy = store.origin;
    try (FakeStore hotPrefix = new FakeStore()) {
      hotPrefix.statuses.addAll(Collections.nCopies(1_000, 503));
      store.origin = hotPrefix.origin;
      write(work, "hot1", bytes(PART));
      write(work, "hot2", bytes(PART));
      hotPrefix.awaitPuts(8);
      store.origin = healthy;
      write(work, "cold", bytes(PART));
      Await.until(() -> store.puts.size() == 1);
    }
  }

  @Test
  void inAnOutageTheWaitingPartsGetNoRetryTimeOfTheirOwn() throws IOException {
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1s");
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "500ms");
    store.gate = new Semaphore(0);
    List<TaskAttemptContext> tasks = new ArrayList<>();
    for (int number = 1; number <= 6; number++) {
      tasks.add(task(number, 0));
      write(committer(task(number, 0)).getWorkPath(), "x" + number, bytes(PART));
    }
    for (TaskAttemptContext task : tasks) {
      assertThrows(IOException.class, () -> committer(task).commitTask(task));
      committer(task).abortTask(task);
    }
    // A part on its own gets three tries.
    assertTrue(store.puts.size() < 6 * 3, store.puts.size() + " tries");
  }

  @Test
  void concurrencyFallsIfAllPartsStallAndRecovers() throws Exception {
    expectRecoveryFromStall(0, () -> threadsIn("enter") == 6);
  }

  @Test
  void afterOneStalledPartTheRestOfTheFileGoesInParallel() throws Exception {
    expectRecoveryFromStall(7, () -> store.puts.size() >= 9);
  }

  private void expectRecoveryFromStall(int answeredParts, BooleanSupplier hasTimedOut)
      throws Exception {
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
    reopen(ConfKeys.UPLOAD_READ_TIMEOUT, "3s");
    store.gate = new Semaphore(answeredParts);
    Path path = new Path(work, "x");
    try (OutputStream out = fileSystem(path).create(path)) {
      out.write(bytes(8 * MIB));
      Await.until(hasTimedOut);
      store.gate.release(1_000);
      out.write(bytes(40 * MIB));
      expectEightAtOnce(out);
    }
    assertEquals(56, committed().getPartsCount());
  }

  private void expectEightAtOnce(OutputStream out) throws Exception {
    Await.until(() -> store.inFlight.get() == 0 && threadsIn("upload") == 0);
    store.gate = new Semaphore(0);
    out.write(bytes(8 * MIB));
    // The store cannot tell, because it also counts the tries that the client has given up.
    Await.until(() -> threadsIn("PartPut.send") >= 8);
    store.gate.release(1_000);
  }

  private static long threadsIn(String method) {
    return Thread.getAllStackTraces().values().stream().filter(frames ->
        Arrays.stream(frames).anyMatch(frame -> frame.toString().contains("." + method + "(")))
        .count();
  }

  @Test
  void tasksShareTheUploadsOfTheirJvm() throws Exception {
    store.gate = new Semaphore(0);
    List<Future<?>> tasks = new ArrayList<>();
    for (int number = 1; number <= 5; number++) {
      TaskAttemptContext task = task(number, 0);
      tasks.add(threads.submit(() -> {
        for (int file = 0; file < 64; file++) {
          write(committer(task).getWorkPath(), task.getTaskAttemptID() + "-" + file, bytes(10));
        }
        committer(task).commitTask(task);
        return null;
      }));
      // Four tasks fill the budget, and the fifth still gets one upload.
      int uploads = Math.min(32 * number, 129);
      int writers = number;
      Await.until(() -> store.puts.size() >= uploads && threadsIn("waitFor") == writers);
    }
    assertEquals(129, threadsIn("upload"));
    store.gate.release(1_000);
    for (Future<?> task : tasks) {
      task.get();
    }
  }

  @Test
  void freedUploadGoesToTheAttemptWithTheFewest() throws Exception {
    UploadBudget busy = new UploadBudget();
    UploadBudget late = new UploadBudget();
    while (busy.tryTake()) {
      continue;
    }
    assertTrue(late.tryTake());
    Future<Boolean> second = threads.submit(() -> late.tryTake(TimeUnit.HOURS.toMillis(1)));
    Await.until(() -> threadsIn("tryTake") == 1 && threadsIn("timedWait") >= 1);
    busy.release();
    busy.release();
    assertFalse(busy.tryTake());
    assertTrue(second.get());
    IntStream.range(2, UploadBudget.MAX_UPLOADS).forEach(any -> busy.release());
    IntStream.range(0, 2).forEach(any -> late.release());
  }
}

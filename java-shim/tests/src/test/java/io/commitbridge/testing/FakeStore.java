package io.commitbridge.testing;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.zip.CRC32;

/** A store that takes parts by PUT and answers what the test wants. */
public final class FakeStore implements AutoCloseable {
  /** Answers that are given, in order, before parts are stored; 0 closes without an answer. */
  public final Deque<Integer> statuses = new ConcurrentLinkedDeque<>();
  public final List<String> puts = new CopyOnWriteArrayList<>();
  public final Set<InetSocketAddress> connections = ConcurrentHashMap.newKeySet();
  public final AtomicInteger signatures = new AtomicInteger();
  public final AtomicInteger inFlight = new AtomicInteger();
  public final AtomicInteger maxInFlight = new AtomicInteger();
  /** The start of each signed URL. */
  public volatile String origin;
  public volatile boolean sendEtag = true;
  /** The error code of those answers. */
  public volatile String code = "TestError";
  /** So many of the next parts arrive with one bit flipped. */
  public final AtomicInteger damages = new AtomicInteger();
  /** Further response headers, by the bytes that arrived. */
  public volatile BiConsumer<byte[], Headers> reports = (body, headers) -> { };
  /** Permits of parts that may be stored; null for all. */
  public volatile Semaphore gate;
  private final Map<String, TreeMap<Integer, byte[]>> uploads = new ConcurrentHashMap<>();
  private final HttpServer server;
  private final ExecutorService pool = Executors.newCachedThreadPool(task -> {
    Thread thread = new Thread(task, "fake-store");
    thread.setDaemon(true);
    return thread;
  });

  public FakeStore() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(pool);
    server.createContext("/", this::handle);
    server.start();
    origin = "http://127.0.0.1:" + server.getAddress().getPort();
  }

  public String url(String uploadId, int part) {
    return origin + "/" + uploadId + "/" + part + "?X-Amz-Signature=secret" + signatures.incrementAndGet();
  }

  public byte[] bytes(String uploadId) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] part : uploads.get(uploadId).values()) {
      all.write(part, 0, part.length);
    }
    return all.toByteArray();
  }

  /** Waits for the bytes of so many parts, stored or not. */
  public void awaitPuts(int count) {
    while (puts.size() < count) {
      LockSupport.parkNanos(10_000_000);
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    connections.add(exchange.getRemoteAddress());
    maxInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
    byte[] body;
    try {
      body = read(exchange);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      exchange.close();
      return;
    } finally {
      // Before the answer: after it the client may be sending the next part already.
      inFlight.decrementAndGet();
    }
    answer(exchange, body);
    exchange.close();
  }

  private byte[] read(HttpExchange exchange) throws IOException, InterruptedException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    byte[] chunk = new byte[65536];
    InputStream in = exchange.getRequestBody();
    for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
      body.write(chunk, 0, count);
    }
    puts.add(exchange.getRequestURI() + " " + exchange.getRequestHeaders().getFirst("x-test") + " "
        + body.size());
    Semaphore waiting = gate;
    if (waiting != null) {
      waiting.acquire();
    }
    return body.toByteArray();
  }

  private static String md5(byte[] body) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private boolean hasRightChecksums(Headers headers, byte[] body) {
    if (headers.containsKey("x-amz-checksum-crc32")) {
      CRC32 crc = new CRC32();
      crc.update(body);
      byte[] sent = Base64.getDecoder().decode(headers.getFirst("x-amz-checksum-crc32"));
      return ByteBuffer.wrap(sent).getInt() == (int) crc.getValue();
    }
    String sent = headers.getFirst("Content-MD5");
    return sent == null || sent.equals(md5(body));
  }

  private void answer(HttpExchange exchange, byte[] body) throws IOException {
    String[] path = exchange.getRequestURI().getPath().split("/");
    Integer status = statuses.poll();
    if (damages.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      body[body.length / 2] ^= 1;
    }
    if (status != null && status == 0) {
      return;
    }
    if (status == null && !hasRightChecksums(exchange.getRequestHeaders(), body)) {
      status = 400;
    }
    if (status != null && status != 200) {
      byte[] text = ("<Error><Code>" + code + "</Code><Message>as the test said</Message></Error>")
          .getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(status, text.length);
      exchange.getResponseBody().write(text);
      return;
    }
    uploads.computeIfAbsent(path[1], id -> new TreeMap<>());
    synchronized (uploads.get(path[1])) {
      uploads.get(path[1]).put(Integer.parseInt(path[2]), body);
    }
    reports.accept(body, exchange.getResponseHeaders());
    if (sendEtag) {
      exchange.getResponseHeaders().add("ETag", "\"e" + path[2] + "\"");
    }
    exchange.sendResponseHeaders(200, -1);
  }

  @Override
  public void close() {
    server.stop(0);
    pool.shutdownNow();
  }
}

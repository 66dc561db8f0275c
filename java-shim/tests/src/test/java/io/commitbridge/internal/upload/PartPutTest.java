package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.commitbridge.internal.daemon.FakeClock;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.SignedPart;
import io.commitbridge.testing.TestCertificate;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Peers that read slowly, or no more. */
class PartPutTest {
  /** More than the buffers of two sockets take. */
  private static final int COUNT = 32 * 1024 * 1024;
  private static final int TIMEOUT_MS = 4_000;
  private static final int PAUSE_MS = 300;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private SSLContext usual;
  private PartBuffer buffer;
  private PartPut put;

  @BeforeEach
  void make() throws Exception {
    usual = SSLContext.getDefault();
    Configuration conf = new Configuration(false);
    put = new PartPut(new Settings(conf));
    buffer = new PartBuffer(new BufferSpace(new Settings(conf)));
    buffer.write(new byte[COUNT], 0, COUNT);
  }

  @AfterEach
  void restore() {
    FakeClock.uninstall();
    buffer.release();
    SSLContext.setDefault(usual);
  }

  private PartPut.Answer send(String scheme, int port) {
    SignedPart part = SignedPart.newBuilder().setUrl(scheme + "://127.0.0.1:" + port + "/").build();
    return assertTimeoutPreemptively(
        Duration.ofMinutes(2), () -> put.send(part, buffer, TIMEOUT_MS, false, null));
  }

  private static void requireTimedOut(PartPut.Answer answer) {
    assertEquals("the upload timed out, because it made no progress for 4 s", answer.text);
    assertTrue(answer.mayRepeat());
  }

  @Test
  void writeThatStandsStillEnds() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, LOOPBACK)) {
      requireTimedOut(send("http", silent.getLocalPort()));
    }
  }

  @Test
  void writeThatStandsStillEndsWithTls(@TempDir Path folder) throws Exception {
    TestCertificate certificate = new TestCertificate(folder, "store");
    SSLContext.setDefault(certificate.context());
    try (ServerSocket silent =
        certificate.context().getServerSocketFactory().createServerSocket(0, 1, LOOPBACK)) {
      Thread server = new Thread(() -> {
        try (SSLSocket socket = (SSLSocket) silent.accept()) {
          socket.startHandshake();
          new CountDownLatch(1).await();
        } catch (Exception e) {
          // The test is over.
          return;
        }
      });
      server.setDaemon(true);
      server.start();
      requireTimedOut(send("https", silent.getLocalPort()));
      server.interrupt();
    }
  }

  @Test
  void slowConnectionIsLeftAloneAndUsedAgain(@TempDir Path folder) throws Exception {
    TestCertificate certificate = new TestCertificate(folder, "store");
    SSLContext.setDefault(certificate.context());
    Set<SocketAddress> clients = ConcurrentHashMap.newKeySet();
    FakeClock clock = FakeClock.install();
    AtomicInteger pauses = new AtomicInteger();
    HttpsServer server = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(certificate.context()));
    server.createContext("/", exchange -> {
      clients.add(exchange.getRemoteAddress());
      InputStream in = exchange.getRequestBody();
      byte[] chunk = new byte[64 * 1024];
      long read = 0;
      for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
        // The second half has no pauses, because they would count towards the read timeout.
        if (read / (1024 * 1024) < (read += count) / (1024 * 1024) && read <= COUNT / 2) {
          // The watchdog wakes in real time, but measures a stall on the fake clock.
          Retry.sleep(PAUSE_MS, "Reading");
          clock.advance(PAUSE_MS);
          pauses.incrementAndGet();
        }
      }
      exchange.sendResponseHeaders(200, -1);
      exchange.close();
    });
    server.start();
    try {
      assertEquals(200, send("https", server.getAddress().getPort()).status);
      assertEquals(200, send("https", server.getAddress().getPort()).status);
      assertTrue(pauses.get() * PAUSE_MS > 2 * TIMEOUT_MS, "longer than the timeout");
      assertEquals(1, clients.size(), clients.toString());

      String otherName = "https://localhost:" + server.getAddress().getPort() + "/";
      PartPut.Answer refused =
          put.send(SignedPart.newBuilder().setUrl(otherName).build(), buffer, 0, false, null);
      assertTrue(refused.text.startsWith("SSLHandshakeException"), refused.text);
    } finally {
      server.stop(0);
    }
  }
}

package io.commitbridge.internal.upload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.io.ByteStreams;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.commitbridge.internal.engine.ConnectorProxy;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.SignedPart;
import io.commitbridge.testing.TestCertificate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Networks in which S3A's uploads work. */
class StoreConnectionsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static int send(String url, boolean asksFirst) throws IOException {
    Settings settings = new Settings(new Configuration(false));
    PartBuffer buffer = new PartBuffer(new BufferSpace(settings));
    try {
      buffer.write(new byte[] {'\n'}, 0, 1);
      SignedPart part = SignedPart.newBuilder().setUrl(url).build();
      return new PartPut(settings).send(part, buffer, 60_000, asksFirst, null).status;
    } finally {
      buffer.release();
    }
  }

  @Test
  void reusesConnectionsThatHaveClientCertificates(@TempDir Path folder) throws Exception {
    SSLContext usual = SSLContext.getDefault();
    SSLContext both = new TestCertificate(folder, "both").context();
    Set<SocketAddress> clients = ConcurrentHashMap.newKeySet();
    HttpsServer server = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(both) {
      @Override
      public void configure(HttpsParameters connection) {
        SSLParameters parameters = both.getDefaultSSLParameters();
        parameters.setNeedClientAuth(true);
        connection.setSSLParameters(parameters);
      }
    });
    server.createContext("/", exchange -> {
      clients.add(exchange.getRemoteAddress());
      ByteStreams.exhaust(exchange.getRequestBody());
      exchange.sendResponseHeaders(200, -1);
      exchange.close();
    });
    server.start();
    SSLContext.setDefault(both);
    try {
      for (int part = 0; part < 3; part++) {
        assertEquals(200, send("https://127.0.0.1:" + server.getAddress().getPort() + "/", false));
      }
      assertEquals(1, clients.size());
    } finally {
      SSLContext.setDefault(usual);
      server.stop(0);
    }
  }

  @Test
  void sendsThePartWithoutAskingIfAskingGets417() throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 1, LOOPBACK)) {
      new Thread(new FutureTask<>(() -> refusesToBeAsked(proxy) && refusesToBeAsked(proxy)))
          .start();
      assertEquals(200, send("http://127.0.0.1:" + proxy.getLocalPort() + "/", true));
    }
  }

  /** Serves one request as Squid 3.1 does, and returns whether it had the header Expect. */
  private static boolean refusesToBeAsked(ServerSocket proxy) throws IOException {
    try (Socket socket = proxy.accept();
        BufferedReader in =
            new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))) {
      boolean asks = false;
      for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
        asks |= line.startsWith("Expect:");
      }
      if (!asks) {
        in.readLine();
      }
      socket.getOutputStream().write(("HTTP/1.1 " + (asks ? "417 Expectation Failed" : "200 OK")
          + "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n").getBytes(US_ASCII));
      return asks;
    }
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {
    "HTTPS_PROXY | http://a:b%40c@proxy.test:3128/ |                  | proxy.test 3128 a b@c",
    "http_proxy  | proxy.test                      | other.test       | proxy.test 80",
    "HTTPS_PROXY | http://proxy.test:3128          | x, .store.test   | none",
    "HTTPS_PROXY | http://proxy.test:3128          | *                | none",
    "HTTPS_PROXY | https://proxy.test              |                  | none",
    "HTTPS_PROXY | no url                          |                  | none"})
  void readsTheProxyOfTheEnvironment(String name, String value, String excluded, String expected) {
    Map<String, String> environment = new HashMap<>();
    environment.put(name, value);
    environment.put("NO_PROXY", excluded == null ? "" : excluded);
    ConnectorProxy proxy = ConnectorProxy.ofEnvironment("https://b.store.test/k?x", environment);
    assertEquals(expected, proxy == null ? "none"
        : (proxy.host + " " + proxy.port + " " + proxy.username + " " + proxy.password).trim());
  }
}

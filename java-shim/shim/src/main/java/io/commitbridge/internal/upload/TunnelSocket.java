package io.commitbridge.internal.upload;

import io.commitbridge.internal.engine.ConnectorProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A socket that connects through a proxy's tunnel. Java's own tunnel sends a password only if two
 * settings of the whole JVM are changed: its authenticator and its list of disabled schemes.
 */
final class TunnelSocket extends Socket {
  private static final int MAX_HEAD_BYTES = 16 * 1024;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] (\\d{3})");
  private static final String END_OF_HEAD = "\r\n\r\n";

  private final ConnectorProxy proxy;

  TunnelSocket(ConnectorProxy proxy) {
    super(Proxy.NO_PROXY);
    this.proxy = proxy;
  }

  @Override
  public void connect(SocketAddress endpoint, int timeoutMs) throws IOException {
    InetSocketAddress store = (InetSocketAddress) endpoint;
    String host = store.getHostString();
    String target = (host.contains(":") ? "[" + host + "]" : host) + ":" + store.getPort();
    String login = proxy.authorization();
    String request = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target
        + (login == null ? "" : "\r\nProxy-Authorization: " + login) + END_OF_HEAD;
    try {
      super.connect(proxy.address(), timeoutMs);
      setSoTimeout(timeoutMs);
      getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      Matcher matcher = STATUS.matcher(readHead());
      String status = matcher.lookingAt() ? matcher.group(1) : "an invalid response";
      if (!status.startsWith("2")) {
        throw new IOException("the proxy answered CONNECT with " + status);
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Reads single bytes, because those after the head belong to TLS. */
  private CharSequence readHead() throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf(END_OF_HEAD, head.length() - END_OF_HEAD.length()) < 0) {
      int next = getInputStream().read();
      if (next < 0 || head.length() == MAX_HEAD_BYTES) {
        throw new IOException("the proxy's response to CONNECT is incomplete or too long");
      }
      head.append((char) next);
    }
    return head;
  }
}

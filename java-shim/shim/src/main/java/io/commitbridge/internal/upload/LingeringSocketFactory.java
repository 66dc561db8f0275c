package io.commitbridge.internal.upload;

import io.commitbridge.internal.engine.ConnectorProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLSocketFactory;

/**
 * Makes TLS sockets that can be closed while another thread's write stands still. To say goodbye,
 * Java's close waits for that write to end: for ever, but for no more than SO_LINGER where that is
 * set.
 */
final class LingeringSocketFactory extends SSLSocketFactory {
  /** Not 0, which resets every connection that is closed. */
  private static final int LINGER_SECONDS = 1;
  /** By the proxy and its login. */
  private static final Map<String, LingeringSocketFactory> LATEST = new ConcurrentHashMap<>();

  private final SSLSocketFactory delegate;
  private final ConnectorProxy proxy;

  private LingeringSocketFactory(SSLSocketFactory delegate, ConnectorProxy proxy) {
    this.delegate = delegate;
    this.proxy = proxy;
  }

  /**
   * The same for the same arguments: HttpURLConnection shares connections by their factory.
   *
   * @param proxy the proxy to tunnel through, or null
   */
  static LingeringSocketFactory of(SSLSocketFactory delegate, ConnectorProxy proxy) {
    return LATEST.compute(proxy == null ? "" : proxy.url() + " " + proxy.authorization(),
        (key, latest) -> latest != null && latest.delegate == delegate
            ? latest : new LingeringSocketFactory(delegate, proxy));
  }

  private static Socket lingering(Socket socket) throws IOException {
    socket.setSoLinger(true, LINGER_SECONDS);
    return socket;
  }

  @Override
  public String[] getDefaultCipherSuites() {
    return delegate.getDefaultCipherSuites();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return delegate.getSupportedCipherSuites();
  }

  @Override
  public Socket createSocket() throws IOException {
    // HttpsURLConnection adds TLS to a plain socket once that is connected.
    return lingering(proxy == null ? delegate.createSocket() : new TunnelSocket(proxy));
  }

  @Override
  public Socket createSocket(Socket socket, String host, int port, boolean autoClose)
      throws IOException {
    return lingering(delegate.createSocket(socket, host, port, autoClose));
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return lingering(delegate.createSocket(host, port));
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort)
      throws IOException {
    return lingering(delegate.createSocket(host, port, local, localPort));
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return lingering(delegate.createSocket(host, port));
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
      throws IOException {
    return lingering(delegate.createSocket(host, port, local, localPort));
  }
}

package io.commitbridge.internal.upload;

import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.TlsConfig;
import org.apache.hc.client5.http.impl.DefaultClientConnectionReuseStrategy;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.DefaultHttpClientConnectionOperator;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.io.HttpClientConnectionManager;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.routing.HttpRoutePlanner;
import org.apache.hc.client5.http.routing.RoutingSupport;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.HttpsSupport;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.reactor.ssl.SSLBufferMode;
import org.apache.hc.core5.ssl.SSLContexts;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/** The HTTP clients that send parts. All tasks of a JVM share their connections. */
final class StoreClients {
  /** The attribute of a request's context that names a proxy to use in place of the JVM's. */
  static final String PROXY = "commitbridge.proxy";
  /** S3 closes an idle connection after about 20 s. */
  private static final TimeValue MAX_IDLE = TimeValue.ofSeconds(10);
  private static final Map<List<Object>, CloseableHttpClient> CLIENTS = new ConcurrentHashMap<>();

  private StoreClients() {}

  /** A client uses the JVM's trust store and proxy settings, and repeats no request. */
  static CloseableHttpClient of(Settings settings) {
    return CLIENTS.computeIfAbsent(
        Arrays.asList(settings.uploadConnectTimeoutMs, settings.uploadReadTimeoutMs),
        any -> create(settings));
  }

  private static CloseableHttpClient create(Settings settings) {
    HttpRoutePlanner ofJvm = new SystemDefaultRoutePlanner(null);
    return HttpClients.custom().setConnectionManager(pool(settings))
        .setConnectionReuseStrategy(StoreClients::keepsConnection)
        .setRoutePlanner((store, context) -> {
          HttpHost proxy = (HttpHost) context.getAttribute(PROXY);
          boolean isSecure = store.getSchemeName().equals("https");
          return proxy == null ? ofJvm.determineRoute(store, context)
              : new HttpRoute(RoutingSupport.normalize(store, null), null, proxy, isSecure);
        })
        .evictIdleConnections(MAX_IDLE).disableAutomaticRetries().disableRedirectHandling()
        .disableContentCompression().disableAuthCaching().disableCookieManagement()
        // Otherwise a connection with a client certificate would belong to its first request.
        .disableConnectionState()
        // The default registry would load the list of public suffixes, which the jar leaves out.
        .setDefaultCookieSpecRegistry(name -> null).build();
  }

  /** A node that answers with a 5xx may have lost its backend, so the retry goes to another. */
  private static boolean keepsConnection(
      HttpRequest request, HttpResponse response, HttpContext context) {
    if (response.getCode() < HttpStatus.SC_SERVER_ERROR) {
      return DefaultClientConnectionReuseStrategy.INSTANCE.keepAlive(request, response, context);
    }
    StoreAddresses.failed(HttpClientContext.cast(context).getEndpointDetails().getRemoteAddress());
    return false;
  }

  private static SSLSocket startTls(Socket socket, String host, int port, Object config,
      HttpContext context) throws IOException {
    try {
      return new DefaultClientTlsStrategy(SSLContexts.createSystemDefault(),
          HttpsSupport.getSystemProtocols(), HttpsSupport.getSystemCipherSuits(),
          SSLBufferMode.STATIC, HostnameVerificationPolicy.BUILTIN, null)
          .upgrade(socket, host, port, config, context);
    } catch (IOException e) {
      StoreAddresses.failed(socket.getRemoteSocketAddress());
      throw e;
    }
  }

  private static HttpClientConnectionManager pool(Settings settings) {
    TlsSocketStrategy secure = StoreClients::startTls;
    PoolingHttpClientConnectionManager pool = new PoolingHttpClientConnectionManager(
        new DefaultHttpClientConnectionOperator(StoreAddresses::newSocket, null,
            StoreAddresses.RESOLVER, scheme -> scheme.equals("https") ? secure : null),
        null, null, null, null);
    // UploadBudget bounds the connections.
    pool.setMaxTotal(Integer.MAX_VALUE);
    pool.setDefaultMaxPerRoute(Integer.MAX_VALUE);
    pool.setDefaultConnectionConfig(ConnectionConfig.custom()
        .setConnectTimeout(Timeout.ofMilliseconds(settings.uploadConnectTimeoutMs)).build());
    // The first handshakes of a busy JVM can take longer than the connect timeout.
    pool.setDefaultTlsConfig(TlsConfig.custom()
        .setHandshakeTimeout(Timeout.ofMilliseconds(settings.uploadReadTimeoutMs)).build());
    return pool;
  }
}

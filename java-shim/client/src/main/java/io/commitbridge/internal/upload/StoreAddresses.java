package io.commitbridge.internal.upload;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;

/**
 * Tries the addresses that have failed last. Each new connection would otherwise wait for its
 * timeout at a node that is down, and each retry would return to the node that failed it.
 */
final class StoreAddresses {
  private static final Cache<InetAddress, Long> FAILED_AT = CacheBuilder.newBuilder()
      .maximumSize(1_000).expireAfterWrite(10, TimeUnit.MINUTES).build();

  static final DnsResolver RESOLVER = new SystemDefaultDnsResolver() {
    @Override
    public InetAddress[] resolve(String host) throws UnknownHostException {
      InetAddress[] addresses = super.resolve(host);
      Map<InetAddress, Long> failedAt = FAILED_AT.getAllPresent(Arrays.asList(addresses));
      Arrays.sort(addresses, Comparator.comparing(it -> failedAt.getOrDefault(it, Long.MIN_VALUE)));
      return addresses;
    }
  };

  private StoreAddresses() {}

  static void failed(SocketAddress node) {
    FAILED_AT.put(((InetSocketAddress) node).getAddress(), System.nanoTime());
  }

  /** The client passes no SOCKS proxy. A plain socket applies the JVM's by itself. */
  static Socket newSocket(Proxy socks) {
    return new Socket() {
      @Override
      public void connect(SocketAddress node, int timeoutMs) throws IOException {
        try {
          super.connect(node, timeoutMs);
        } catch (IOException e) {
          failed(node);
          throw e;
        }
      }
    };
  }
}

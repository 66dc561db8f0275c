package io.commitbridge.internal.upload;

import io.commitbridge.internal.engine.ConnectorProxy;
import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses between the JVM's own route to a store and the connector's proxy. The own route comes
 * first, because the proxy may not serve this host or the daemon's endpoint
 * (docs/design/access.md#following-the-connector).
 */
final class PartRoutes {
  private static final Logger LOG = LoggerFactory.getLogger(PartRoutes.class);
  /** By settings and bucket, so that only the first parts of a JVM wait for a blocked route. */
  private static final Map<String, ConnectorProxy> PROXIED = new ConcurrentHashMap<>();

  private final Settings settings;
  private final String uri;

  interface Put {
    /** The proxy is null for the JVM's own route. */
    PartPut.Answer through(ConnectorProxy proxy) throws IOException;
  }

  PartRoutes(Settings settings, String uri) {
    this.settings = settings;
    this.uri = uri;
  }

  /** Tries the route that last worked, and then the other one if the first seems blocked. */
  PartPut.Answer send(String url, Put put) throws IOException {
    ConnectorProxy usual = PROXIED.isEmpty() ? null : PROXIED.get(key());
    PartPut.Answer first = put.through(usual);
    if (!first.mayBeBlocked() && !(usual != null && first.isStalled())) {
      return first;
    }
    ConnectorProxy proxy = usual == null ? configuredProxy(url) : usual;
    if (proxy == null) {
      return first;
    }
    PartPut.Answer second = put.through(usual == null ? proxy : null);
    if (!second.isStored()) {
      // A broken second route must not change how the first one is retried.
      String route = (usual == null ? "; through" : "; without") + " the proxy " + proxy.url();
      return (first.mayRepeat() || first.isSignatureRefused() && second.mayBeBlocked()
          ? first : second).withText(first.text + route + ", " + second.text);
    }
    if (usual != null) {
      PROXIED.remove(key());
    } else if (PROXIED.put(key(), proxy) == null) {
      LOG.info("Uploading through the connector's proxy {}, because a direct upload of {} failed:"
          + " {}", proxy.url(), uri, first.text);
    }
    return second;
  }

  private ConnectorProxy configuredProxy(String url) {
    try {
      ConnectorProxy proxy = ConnectorProxy.of(new Path(uri), settings.conf());
      return proxy == null && uri.startsWith("s3")
          ? ConnectorProxy.ofEnvironment(url, System.getenv()) : proxy;
    } catch (IOException e) {
      // An executor may have no access to the keystore, and the next direct try may succeed.
      LOG.warn("Could not read the connector's proxy settings for {}: {}", uri, e.toString());
      return null;
    }
  }

  private String key() {
    return settings.hash() + " " + new Path(uri).toUri().resolve("/");
  }
}

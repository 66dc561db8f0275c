package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A JVM whose way out is a proxy, which knows nothing of a daemon inside. */
class ProxyTest extends Fixture {
  private final ProxySelector before = ProxySelector.getDefault();
  private final List<URI> asked = new CopyOnWriteArrayList<>();

  @BeforeEach
  void proxyForAll() {
    ProxySelector.setDefault(new ProxySelector() {
      @Override
      public List<Proxy> select(URI uri) {
        asked.add(uri);
        return Collections.singletonList(Proxy.NO_PROXY);
      }

      @Override
      public void connectFailed(URI uri, SocketAddress address, IOException e) {}
    });
  }

  @AfterEach
  void asBefore() {
    ProxySelector.setDefault(before);
  }

  @Test
  void daemonIsAskedDirectly() throws Exception {
    committer(task(0, 0)).setupJob(job());
    daemon.only(SetupJobRequest.class);
    assertEquals(Collections.emptyList(), asked);
  }

  @Test
  void proxyIsUsedWhereItIsAskedFor() throws Exception {
    conf.set(ConfKeys.USE_PROXY, "true");
    committer(task(0, 0)).setupJob(job());
    assertFalse(asked.isEmpty());
  }
}

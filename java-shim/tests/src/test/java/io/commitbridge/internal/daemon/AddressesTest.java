package io.commitbridge.internal.daemon;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.SilentAddress;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A daemon's host name with several addresses. */
class AddressesTest extends OutageFixture {
  /** Answers every look-up with the same addresses. */
  private static final class Names extends NameResolverProvider {
    private final List<EquivalentAddressGroup> addresses;

    Names(SocketAddress... addresses) {
      this.addresses = Arrays.stream(addresses).map(EquivalentAddressGroup::new)
          .collect(Collectors.toList());
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 10;
    }

    @Override
    public String getDefaultScheme() {
      return "dns";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      return new NameResolver() {
        @Override
        public String getServiceAuthority() {
          return target.getPath().substring(1);
        }

        @Override
        public void start(Listener2 listener) {
          listener.onResult(
              ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(addresses)).build());
        }

        @Override
        public void shutdown() {}
      };
    }
  }

  private int port() {
    return Integer.parseInt(daemon.endpoint().replaceAll(".*:", ""));
  }

  @Test
  void nextAddressIsTriedSoonWhereTheFirstIsSilent() throws Exception {
    SocketAddress alive = new InetSocketAddress(InetAddress.getLoopbackAddress(), port());
    try (SilentAddress dead = new SilentAddress(0)) {
      Names names = new Names(dead.address(), alive);
      NameResolverRegistry.getDefaultRegistry().register(names);
      try {
        conf.set(ConfKeys.ENDPOINTS, "daemons.test:" + port());
        // gRPC gives each address 20 s.
        conf.set(ConfKeys.CONNECT_TIMEOUT, "15s");
        committer(task(0, 0)).setupJob(job());
        daemon.only(SetupJobRequest.class);
      } finally {
        NameResolverRegistry.getDefaultRegistry().deregister(names);
      }
    }
  }

  @Test
  void hostThatStartsIsWaitedForLongerThanItsDaemon() throws Exception {
    daemon.kill();
    SilentAddress host = new SilentAddress(port());
    FakeClock.install().after(9_000, () -> {
      host.close();
      restartAndAwaitConnection();
    });
    committer(task(0, 0)).setupJob(job());
    daemon.only(SetupJobRequest.class);
  }
}

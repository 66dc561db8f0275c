package io.commitbridge.internal.daemon;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The channels to the endpoints of one configuration, shared by everything in the JVM that uses the
 * same one. Users count: each call or open file holds a lease. They are closed a while after
 * the last lease went, because a task's calls come one after the other.
 */
public final class Channels {
  private static final Logger LOG = LoggerFactory.getLogger(Channels.class);
  private static final long LINGER_MS = 30_000;
  /** How often the TLS files are looked at: not for each call. */
  private static final long LOOK_MS = 5_000;
  /** How much later after files that can't be used, since each look at those is a warning. */
  private static final long LOOK_AGAIN_MS = 60_000;
  private static final int MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
  /**
   * For each address of a host name, which are tried one after the other. Gives a lost packet time to
   * be sent again; gRPC's own 20 seconds would be most of the time that a job has for its first call.
   */
  private static final int CONNECT_MS = 2_000;
  private static final Map<String, Channels> OPEN = new HashMap<>();

  private final String key;
  private final Settings settings;
  private final BearerToken token;
  private volatile List<ManagedChannel> channels;
  private String tlsFiles;
  private String seenTlsFiles;
  private long lookedMs = Retry.nowMs();
  private int leases;
  private long lastUsedMs;
  private Thread closer;
  private volatile int current;

  private Channels(String key, Settings settings) throws IOException {
    this.key = key;
    this.settings = settings;
    token = new BearerToken(settings);
    tlsFiles = TlsFiles.state(settings);
    channels = open();
  }

  private List<ManagedChannel> open() throws IOException {
    ChannelCredentials credentials = TlsFiles.credentials(settings);
    List<ManagedChannel> opened = new ArrayList<>();
    try {
      for (String endpoint : settings.endpoints) {
        opened.add(build(endpoint, credentials));
      }
      return opened;
    } catch (IOException e) {
      opened.forEach(ManagedChannel::shutdown);
      throw e;
    }
  }

  /** A right to use the channels, until it's closed. */
  static final class Lease implements AutoCloseable {
    private final Channels channels;
    private boolean closed;

    private Lease(Channels channels) {
      this.channels = channels;
    }

    Channels channels() {
      return channels;
    }

    @Override
    public void close() {
      synchronized (OPEN) {
        if (!closed) {
          closed = true;
          channels.release();
        }
      }
    }
  }

  /** Opens the channels, or joins the ones that are open. Nothing is sent. */
  static Lease lease(Settings settings) throws IOException {
    settings.requireEndpoints();
    String key = settings.connectionKey();
    synchronized (OPEN) {
      Channels channels = OPEN.get(key);
      if (channels == null) {
        channels = new Channels(key, settings.detached());
        OPEN.put(key, channels);
      }
      channels.leases++;
      return new Lease(channels);
    }
  }

  /** How many leases there are on these settings, for tests. */
  public static int leases(Settings settings) {
    synchronized (OPEN) {
      Channels channels = OPEN.get(settings.connectionKey());
      return channels == null ? 0 : channels.leases;
    }
  }

  int size() {
    return channels.size();
  }

  /** The index of the endpoint that answered last. */
  int current() {
    return current;
  }

  @Override
  public String toString() {
    return String.join(", ", settings.endpoints);
  }

  String endpoint(int index) {
    return settings.endpoints.get(index);
  }

  /** The channel, told to try to connect now if it was waiting after a failure. */
  ManagedChannel channel(int index) {
    ManagedChannel channel = upToDate().get(index);
    channel.resetConnectBackoff();
    return channel;
  }

  /**
   * Reopens the channels if the TLS files have changed, because gRPC reads them only once. This
   * is not done when a lease is taken, because a call that is being retried needs new channels too.
   */
  private synchronized List<ManagedChannel> upToDate() {
    if (!settings.tls || Retry.nowMs() - lookedMs < LOOK_MS) {
      return channels;
    }
    lookedMs = Retry.nowMs();
    String found = TlsFiles.state(settings);
    // They are replaced one after the other: a new certificate without its key is of no use.
    boolean settled = found.equals(seenTlsFiles);
    seenTlsFiles = found;
    if (settled && !found.equals(tlsFiles)) {
      try {
        List<ManagedChannel> old = channels;
        channels = open();
        tlsFiles = found;
        // Calls in flight finish on the old channels. One that is about to start fails and retries.
        old.forEach(ManagedChannel::shutdown);
      } catch (IOException e) {
        LOG.warn("Could not load the new TLS certificates, so the previous ones are still used:"
            + " error={}", e.getMessage());
        lookedMs += LOOK_AGAIN_MS;
      }
    }
    return channels;
  }

  /** Says that this endpoint doesn't answer: everybody goes on with the next one. */
  void failed(int index) {
    if (current == index) {
      current = (index + 1) % channels.size();
    }
  }

  private void release() {
    leases--;
    lastUsedMs = Retry.nowMs();
    if (closer == null) {
      closer = new Thread(this::closeWhenIdle, "commitbridge-channel-closer");
      closer.setDaemon(true);
      closer.start();
    }
  }

  private void closeWhenIdle() {
    boolean idle = false;
    while (!idle) {
      try {
        TimeUnit.MILLISECONDS.sleep(LINGER_MS);
      } catch (InterruptedException e) {
        // Nobody interrupts this thread but a JVM that goes down.
        return;
      }
      synchronized (OPEN) {
        idle = leases == 0 && Retry.nowMs() - lastUsedMs >= LINGER_MS;
        if (idle) {
          OPEN.remove(key);
        }
      }
    }
    for (ManagedChannel channel : channels) {
      channel.shutdown();
    }
  }

  private ManagedChannel build(String endpoint, ChannelCredentials credentials)
      throws IOException {
    boolean unix = endpoint.startsWith("unix:");
    String target = unix ? endpoint : "dns:///" + endpoint;
    if (!unix && !endpoint.matches("[^/\\s]+:[0-9]+")) {
      // A URL may have a password before its host.
      String shown = endpoint.replaceFirst("(?s).*@", "...@");
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          ConfKeys.ENDPOINTS + " has the invalid entry '" + shown + "': write host:port or"
          + " unix:///path");
    }
    ManagedChannelBuilder<?> builder;
    try {
      // The daemon's unix sockets are plain, also where its TCP addresses have TLS.
      builder = unix ? Grpc.newChannelBuilder(target, InsecureChannelCredentials.create())
          : tcpBuilder(target, credentials);
      if (unix) {
        // Takes back what gRPC sets for every kind of channel: Netty warns where it's no TCP.
        ((NettyChannelBuilder) builder).withOption(ChannelOption.SO_KEEPALIVE, null);
        // gRPC would send the path, URL-encoded, and Node's HTTP/2 server refuses that.
        builder.overrideAuthority("localhost");
      }
      if (!unix) {
        if (!settings.useProxy) {
          builder.proxyDetector(address -> null);
        }
        ((NettyChannelBuilder) builder)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MS);
        builder.keepAliveTime(5, TimeUnit.MINUTES).keepAliveTimeout(20, TimeUnit.SECONDS);
      }
      // The retry here is the only one: it knows deadlines, endpoints and the reasons of errors.
      return builder.intercept(token, UserHeader.of(settings.user)).disableRetry().maxInboundMessageSize(MAX_MESSAGE_BYTES)
          .build();
    } catch (RuntimeException e) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          ConfKeys.ENDPOINTS + " has '" + endpoint + "', which can't be used: " + e.getMessage(),
          e);
    }
  }

  private static ManagedChannelBuilder<?> tcpBuilder(String target, ChannelCredentials credentials)
      throws CommitbridgeException {
    try {
      return Grpc.newChannelBuilder(target, credentials);
    } catch (RuntimeException e) {
      // gRPC parses the TLS files here, and looks at the target only when it builds the channel.
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "A TLS file named by commitbridge.tls.* is invalid: " + e.getMessage(), e);
    }
  }
}

package io.commitbridge.testing;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives each test daemon a port that no other test uses, not even after the daemon has died.
 * Otherwise the daemon of another JVM could answer in its place. The jar also remembers facts by
 * address, such as that a daemon has answered there.
 */
public final class Ports {
  private static final int BLOCK_SIZE = 100;
  /** A JVM owns a block of ports for as long as it listens on the block's first port. */
  private static final List<ServerSocket> OWNED_BLOCKS = new ArrayList<>();
  /** Linux assigns ports only below this one. */
  private static int next = 61_000;

  private Ports() {}

  /** Returns a socket that accepts connections and never responds. */
  public static synchronized ServerSocket silent() throws IOException {
    while (true) {
      int port = next++;
      boolean startsBlock = port % BLOCK_SIZE == 0;
      try {
        ServerSocket socket = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        if (!startsBlock) {
          return socket;
        }
        OWNED_BLOCKS.add(socket);
      } catch (BindException e) {
        next = port + (startsBlock ? BLOCK_SIZE : 1);
      }
    }
  }

  /** Returns a port on which nothing listens. */
  public static int unused() throws IOException {
    try (ServerSocket socket = silent()) {
      return socket.getLocalPort();
    }
  }
}

package io.commitbridge.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives each test daemon addresses that no other test in this JVM has used. The jar remembers facts
 * by address, such as that a daemon has answered there, and the kernel reuses closed ports.
 */
public final class Ports {
  private static final Set<Integer> CLAIMED = ConcurrentHashMap.newKeySet();

  private Ports() {}

  /** Returns false if the port has been claimed before. */
  static boolean claim(int port) {
    return CLAIMED.add(port);
  }

  /** Returns a socket that accepts connections and never responds. */
  public static ServerSocket silent() throws IOException {
    while (true) {
      ServerSocket socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
      if (claim(socket.getLocalPort())) {
        return socket;
      }
      socket.close();
    }
  }

  /** Returns a port on which nothing listens. */
  public static int unused() throws IOException {
    try (ServerSocket socket = silent()) {
      return socket.getLocalPort();
    }
  }
}

package io.commitbridge.internal.daemon;

import io.commitbridge.CommitbridgeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Files that the driver of an application hands to its executors, which share no disk with it. They
 * stay in memory, and a key that takes a file takes their names too.
 */
public final class HandedFiles {
  /** No file of a disk is called so. */
  public static final String PREFIX = "application:";

  private static final Map<String, byte[]> FILES = new ConcurrentHashMap<>();

  private HandedFiles() {}

  /**
   * Keeps them as long as this JVM lives: a new application of the same driver has other names.
   *
   * @param files texts by names that begin with {@link #PREFIX}
   */
  public static void take(Map<String, String> files) {
    files.forEach((name, text) -> FILES.put(name, text.getBytes(StandardCharsets.UTF_8)));
  }

  static boolean isOne(String name) {
    return name.startsWith(PREFIX);
  }

  static byte[] read(String name) throws IOException {
    byte[] content = FILES.get(name);
    if (content == null) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "This executor did not receive " + name + " from the driver. Start the application with"
          + " spark.plugins=io.commitbridge.spark.BridgePlugin");
    }
    return content;
  }
}

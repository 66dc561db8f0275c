package io.commitbridge.internal.store;

import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;

/** A daemon that this JVM runs, and that takes its stores' settings from the application. */
public interface PrivateDaemon {
  /** Each such daemon registers itself here while it runs. */
  Map<String, PrivateDaemon> BY_ENDPOINT = new ConcurrentHashMap<>();

  /** Keeps these settings until the result is closed. A null leaves the other buckets unchanged. */
  Closeable hold(Map<String, Configuration> byBucket, Configuration ofOthers) throws IOException;
}

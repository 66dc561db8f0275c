package io.commitbridge.internal.rules;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Thread pools that do not keep the driver's JVM alive. */
final class Threads {
  private Threads() {}

  static ThreadPoolExecutor pool(int size) {
    return new ThreadPoolExecutor(size, size, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
        task -> {
          Thread thread = new Thread(task, "commitbridge-hive-insert");
          thread.setDaemon(true);
          return thread;
        });
  }
}

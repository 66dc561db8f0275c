package io.commitbridge.internal.upload;

import io.commitbridge.internal.engine.LocalDirectories;
import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Where parts wait for their upload: on the heap up to a budget, and on a local disk beyond it.
 * All tasks of the JVM share the budget. A writer never waits for memory, because open files that
 * only the same writer can fill or close may hold all of it.
 */
final class BufferSpace {
  /** Spark manages up to 60% of the heap itself, and Parquet's row groups need part of the rest. */
  private static final long DEFAULT_BUDGET = Runtime.getRuntime().maxMemory() / 8;
  private static final AtomicLong RESERVED = new AtomicLong();

  private final long budget;
  private final String directories;

  BufferSpace(Settings settings) {
    budget = settings.uploadMemoryBytes.orElse(DEFAULT_BUDGET);
    directories = settings.uploadLocalDirs;
  }

  /** Returns the bytes that all buffers of the JVM have reserved. */
  static long reserved() {
    return RESERVED.get();
  }

  /** Returns false, and reserves nothing, if the bytes do not fit into the budget. */
  boolean reserve(int bytes) {
    long limit = budget - bytes;
    return RESERVED.getAndUpdate(used -> used <= limit ? used + bytes : used) <= limit;
  }

  void release(long bytes) {
    RESERVED.addAndGet(-bytes);
  }

  SpillFile newSpillFile() throws IOException {
    // Not cached: Hadoop's FileSystem cache can outlive a SparkContext and its directories.
    return SpillFile.create(LocalDirectories.find(directories, System.getenv()));
  }
}

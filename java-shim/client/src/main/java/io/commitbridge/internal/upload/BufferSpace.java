package io.commitbridge.internal.upload;

import io.commitbridge.internal.engine.LocalDirectories;
import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Where parts wait for their upload: on the heap up to a budget, and on a local disk beyond it.
 * All tasks of the JVM share the budget. A writer never waits for memory, because open files that
 * only the same writer can fill or close may hold all of it.
 */
final class BufferSpace {
  /**
   * G1 gives whole regions to an array of half a region or more. Four of these arrays, with their
   * headers, fill its smallest region.
   */
  static final int LARGEST_ARRAY = 256 * 1024 - 64;
  /** Spark manages up to 60% of the heap itself, and Parquet's row groups need part of the rest. */
  private static final long DEFAULT_BUDGET = Runtime.getRuntime().maxMemory() / 8;
  private static final AtomicLong RESERVED = new AtomicLong();
  /**
   * Reusing arrays saves the collector from copying every part. A new array is made only if none is
   * idle, so they fit into the budget too. The collector frees them if the heap runs short.
   */
  private static final Deque<SoftReference<byte[]>> IDLE = new ConcurrentLinkedDeque<>();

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

  /** Returns an array with any content, for bytes that the caller has reserved. */
  byte[] array(int size) {
    if (size == LARGEST_ARRAY) {
      for (SoftReference<byte[]> idle = IDLE.poll(); idle != null; idle = IDLE.poll()) {
        byte[] array = idle.get();
        if (array != null) {
          return array;
        }
      }
    }
    return new byte[size];
  }

  /** Takes back an array that no thread reads or writes any more. */
  void recycle(byte[] array) {
    if (array.length == LARGEST_ARRAY) {
      IDLE.push(new SoftReference<>(array));
    }
  }

  SpillFile newSpillFile() throws IOException {
    // Not cached: Hadoop's FileSystem cache can outlive a SparkContext and its directories.
    return SpillFile.create(LocalDirectories.find(directories, System.getenv()));
  }
}

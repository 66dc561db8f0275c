package io.commitbridge.internal.upload;

import com.google.common.cache.CacheBuilder;
import io.commitbridge.ConfKeys;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * Tells whether a task attempt should save round trips or requests. Tiny files save requests: they
 * are inline or share an OpenFile call. For sizable files, the attempt sends requests ahead of
 * time.
 */
final class FileSizes {
  private static final long TINY_BYTES = ConfKeys.INLINE_LIMIT_DEFAULT;
  /** The jobs whose most recently closed file in this JVM was sizable. */
  private static final Set<List<Object>> SIZABLE_JOBS = Collections.newSetFromMap(
      CacheBuilder.newBuilder().maximumSize(1_000).<List<Object>, Boolean>build().asMap());

  private final List<Object> job;
  private volatile boolean hasSizable;

  FileSizes(WorkPath attempt) {
    job = Arrays.asList(attempt.tokens, attempt.destination);
  }

  void closed(long bytes, InlineBudget inline) {
    if (bytes > Math.max(TINY_BYTES, inline.maxFileBytes)) {
      hasSizable = true;
      SIZABLE_JOBS.add(job);
    } else {
      SIZABLE_JOBS.remove(job);
    }
  }

  /** Parquet and ORC write almost nothing before they close a file, so its size must be guessed. */
  boolean expectsSizable() {
    return SIZABLE_JOBS.contains(job);
  }

  boolean hasSizable() {
    return hasSizable;
  }
}

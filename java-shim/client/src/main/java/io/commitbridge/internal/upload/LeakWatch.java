package io.commitbridge.internal.upload;

import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects a stream that was garbage collected without being closed. If an engine drops a task
 * without calling abortTask, the stream's buffers would otherwise last as long as the JVM.
 */
final class LeakWatch extends PhantomReference<UploadStream> {
  private static final ReferenceQueue<UploadStream> COLLECTED = new ReferenceQueue<>();
  /** The collector enqueues only references that are reachable themselves. */
  private static final Set<LeakWatch> WATCHED = ConcurrentHashMap.newKeySet();

  private final OutputFile file;

  private LeakWatch(UploadStream stream, OutputFile file) {
    super(stream, COLLECTED);
    this.file = file;
  }

  /** Watches a new stream, and stops the files of the streams that have leaked so far. */
  static LeakWatch watch(UploadStream stream, OutputFile file) {
    for (Reference<?> leaked = COLLECTED.poll(); leaked != null; leaked = COLLECTED.poll()) {
      if (WATCHED.remove(leaked)) {
        ((LeakWatch) leaked).file.stop();
      }
    }
    LeakWatch watch = new LeakWatch(stream, file);
    WATCHED.add(watch);
    return watch;
  }

  void cancel() {
    WATCHED.remove(this);
  }
}

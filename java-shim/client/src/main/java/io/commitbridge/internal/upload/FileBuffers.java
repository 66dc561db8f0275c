package io.commitbridge.internal.upload;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The buffers that one file holds, so that a failure or an abort can free them all. */
final class FileBuffers {
  private final List<PartBuffer> held = new ArrayList<>();
  private boolean ended;

  synchronized PartBuffer allocate(BufferSpace space) throws IOException {
    // The writer may still run after another thread's abort, and nothing would free its buffer.
    if (ended) {
      throw PartPut.stopped();
    }
    PartBuffer buffer = new PartBuffer(space);
    held.add(buffer);
    return buffer;
  }

  /** For the thread that used the buffer last. */
  synchronized void release(PartBuffer buffer) {
    held.remove(buffer);
    buffer.recycle();
  }

  /** Recycles nothing: a writer that is still running would write into another file's part. */
  synchronized void releaseAll() {
    ended = true;
    held.forEach(PartBuffer::release);
    held.clear();
  }
}

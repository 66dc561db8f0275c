package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Threads;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;

/** Copies one directory tree into a work path. The entries of a level are read concurrently. */
final class TreeCopy {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final FileSystem sourceFs;
  private final FileSystem workFs;
  private final Path workPath;
  private final Progress progress;
  private final Queue<Step> nextLevel = new ConcurrentLinkedQueue<>();
  private final AtomicInteger files = new AtomicInteger();
  private final AtomicReference<IOException> failure = new AtomicReference<>();

  private interface Step {
    void run() throws IOException;
  }

  TreeCopy(FileSystem sourceFs, Path workPath, TaskAttemptContext context) throws IOException {
    this.sourceFs = sourceFs;
    this.workPath = workPath;
    workFs = workPath.getFileSystem(context.getConfiguration());
    progress = Progress.of(context);
  }

  /** Returns the number of files. After the first error, no further copy is started. */
  int copy(FileStatus[] topLevel) throws IOException {
    schedule(topLevel, workPath);
    while (!nextLevel.isEmpty()) {
      List<Step> level = new ArrayList<>(nextLevel);
      nextLevel.clear();
      Threads.forEach(level, this::runUnlessFailed);
      if (failure.get() != null) {
        throw failure.get();
      }
    }
    return files.get();
  }

  private void runUnlessFailed(Step step) {
    try {
      if (failure.get() == null) {
        step.run();
      }
    } catch (IOException e) {
      failure.compareAndSet(null, e);
    }
  }

  private void schedule(FileStatus[] entries, Path directory) {
    for (FileStatus entry : entries) {
      Path source = entry.getPath();
      // The leading "./" keeps a colon in the name from being parsed as the end of a scheme.
      Path target = new Path(directory, "./" + source.getName());
      nextLevel.add(entry.isDirectory()
          ? () -> schedule(sourceFs.listStatus(source), target) : () -> copyFile(source, target));
    }
    progress.tick();
  }

  private void copyFile(Path source, Path target) throws IOException {
    // Never overwrite. A repeated commitTask must fail if a copy was cut short before.
    try (InputStream in = sourceFs.open(source);
        OutputStream out =
            workFs.create(target, null, false, BUFFER_BYTES, (short) 1, 0, progress::tick)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
        progress.tick();
      }
    }
    files.incrementAndGet();
  }
}

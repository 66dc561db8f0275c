package io.commitbridge.internal.upload;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.proto.v1.UploadedPart;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The uploads that one task attempt has in flight. A file submits its bytes, and its writer
 * continues, even with the next file. If the attempt has reached its limit of uploads in flight,
 * the writer waits. A slow store therefore slows the writer down and does not fill the heap.
 *
 * <p>A failure stays with its file, which then fails commitTask. A writer that submits bytes
 * before then gets the failure too, so that the task does not continue in vain.
 */
final class AttemptUploads {
  /** A larger part counts as several. */
  private static final long PART_BYTES = 16 * 1024 * 1024;
  /** Fifteen such parts and the one being filled take as much memory as two parts of 64 MiB. */
  private static final int WIDE_PARTS = 15;
  private static final long WIDE_PART_BYTES = 8 * 1024 * 1024;
  private static final long SMALL_FILE_BYTES = 1024 * 1024;
  /** Each upload holds a share of these permits. */
  private static final int ALL = 1 << 30;
  /** More than a JVM has threads for. Up to this number, exactly n shares of ALL / n fit. */
  private static final int MAX_PARALLELISM = Short.MAX_VALUE;
  private static final long POLL_MS = 200;
  /** An OpenFile takes longer only where the daemon or the store is away. */
  private static final long STOP_MS = 10_000;
  /** Enough for an executor's next task to find them. */
  private static final long IDLE_THREAD_MS = 2_000;

  final SharedOpens opens;
  private final int parts;
  private final int smallFiles;
  /** Fair, or what needs many permits waits for ever beside what needs few. */
  private final Semaphore permits = new Semaphore(ALL, true);
  private final UploadBudget budget = new UploadBudget();
  private final Executor threads;
  /** The last file that failed or was given up: a hint, commitTask asks all. */
  private volatile OutputFile failed;

  AttemptUploads(int parallelism, int smallFileParallelism, SharedOpens opens, Executor threads) {
    this.opens = opens;
    this.threads = threads;
    parts = Math.min(parallelism, MAX_PARALLELISM);
    smallFiles = Math.min(smallFileParallelism, MAX_PARALLELISM);
  }

  /** Threads for any number of attempts. {@link UploadBudget} bounds them. They end by themselves. */
  static Executor newThreads() {
    return new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_THREAD_MS, TimeUnit.MILLISECONDS,
        new SynchronousQueue<>(), AttemptUploads::thread);
  }

  private static Thread thread(Runnable task) {
    Thread thread = new Thread(task, "commitbridge-upload");
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Sends bytes of a file by another thread.
   *
   * @param bytes that the upload holds in memory
   * @param isWide see {@link UploadSession#isWide}
   * @param progress is told while this waits
   * @param upload returns what it stored
   */
  void begin(OutputFile file, long bytes, boolean isWide, Progress progress,
      Callable<List<UploadedPart>> upload) throws IOException {
    int held = isWide ? shareOf(bytes, WIDE_PART_BYTES, WIDE_PARTS) : permitsFor(file, bytes);
    String what = "Writing " + file.uri;
    acquire(ms -> permits.tryAcquire(held, ms, TimeUnit.MILLISECONDS), progress, what);
    try {
      acquire(budget::tryTake, progress, what);
    } catch (IOException | RuntimeException | Error e) {
      permits.release(held);
      throw e;
    }
    start(file, held, upload);
  }

  /** Opens the upload in the background. Returns false instead of making the writer wait. */
  boolean tryOpenAhead(OutputFile file, UploadSession session) {
    int held = permitsFor(file, 0);
    if (permits.hasQueuedThreads() || !permits.tryAcquire(held)) {
      return false;
    }
    if (!budget.tryTake()) {
      permits.release(held);
      return false;
    }
    start(file, held, () -> {
      session.openAhead();
      return Collections.emptyList();
    });
    return true;
  }

  /** Waits for an OpenFile that another thread sends, and throws its error. */
  void awaitOpen(OutputFile file, Progress progress) throws IOException {
    opens.somebodyWaits();
    try {
      while (!file.opening.await(POLL_MS, TimeUnit.MILLISECONDS)) {
        requireNotFailed();
        progress.tick();
      }
    } catch (InterruptedException e) {
      throw Retry.interrupted("Opening " + file.uri);
    } finally {
      opens.nobodyWaits();
    }
    file.requireWritable();
  }

  private void start(OutputFile file, int held, Callable<List<UploadedPart>> upload) {
    file.begun();
    try {
      threads.execute(() -> {
        try {
          file.requireWritable();
          file.stored(upload.call());
        } catch (Exception | Error e) {
          file.failed(e);
          failed = file;
        } finally {
          // On a full heap, even recording the failure can fail. No thread may wait for ever then.
          file.opening.countDown();
          budget.release();
          permits.release(held);
        }
      });
    } catch (RuntimeException | Error e) {
      // No thread could be had, so nobody else gives these back, and commitTask waits for all.
      budget.release();
      permits.release(held);
      throw e;
    }
  }

  /** Waits until no upload is in flight, and throws as soon as one has failed. */
  void await(Progress progress) throws IOException {
    acquire(ms -> permits.tryAcquire(ALL, ms, TimeUnit.MILLISECONDS), progress,
        "Waiting for uploads");
    permits.release(ALL);
    requireNotFailed();
  }

  /** Waits for stopped uploads, because an OpenFile in flight still returns an upload to abort. */
  void awaitStopped() {
    opens.somebodyWaits();
    try {
      if (permits.tryAcquire(ALL, STOP_MS, TimeUnit.MILLISECONDS)) {
        permits.release(ALL);
      }
    } catch (InterruptedException e) {
      // Uploads that are opened later are aborted by who opens them.
      Thread.currentThread().interrupt();
    } finally {
      opens.nobodyWaits();
    }
  }

  static boolean isSmall(OutputFile file) {
    return file.length() <= SMALL_FILE_BYTES;
  }

  private int permitsFor(OutputFile file, long bytes) {
    return isSmall(file) ? ALL / smallFiles : shareOf(bytes, PART_BYTES, parts);
  }

  private static int shareOf(long bytes, long partBytes, int partsAtOnce) {
    long counted = (bytes + partBytes - 1) / partBytes;
    return (int) Math.min(partsAtOnce, counted) * (ALL / partsAtOnce);
  }

  private interface Limit {
    boolean tryTake(long waitMs) throws InterruptedException;
  }

  private void acquire(Limit limit, Progress progress, String what) throws IOException {
    try {
      requireNotFailed();
      if (!limit.tryTake(0)) {
        waitFor(limit, progress);
      }
    } catch (InterruptedException e) {
      throw Retry.interrupted(what);
    }
  }

  private void waitFor(Limit limit, Progress progress) throws IOException, InterruptedException {
    opens.somebodyWaits();
    try {
      while (!limit.tryTake(POLL_MS)) {
        requireNotFailed();
        progress.tick();
      }
    } finally {
      opens.nobodyWaits();
    }
  }

  private void requireNotFailed() throws IOException {
    OutputFile file = failed;
    if (file != null) {
      file.requireNotFailed();
    }
  }
}

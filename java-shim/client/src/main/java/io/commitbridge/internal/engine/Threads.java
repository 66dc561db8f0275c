package io.commitbridge.internal.engine;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Threads for concurrent store requests. They do not keep the JVM alive. */
public final class Threads {
  private static final int REQUESTS_IN_FLIGHT = 16;

  private Threads() {}

  /** The caller must shut the pool down. */
  public static ThreadPoolExecutor pool(int size) {
    return new ThreadPoolExecutor(size, size, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
        task -> {
          Thread thread = new Thread(task, "commitbridge-driver-request");
          thread.setDaemon(true);
          return thread;
        });
  }

  /** A store request about one item. */
  public interface Request<T> {
    void send(T item) throws IOException;
  }

  /** Sends one request per item, concurrently. Throws the first error after all have ended. */
  public static <T> void forEach(Collection<T> items, Request<T> request) throws IOException {
    List<Callable<Void>> requests = new ArrayList<>();
    for (T item : items) {
      requests.add(() -> {
        request.send(item);
        return null;
      });
    }
    ThreadPoolExecutor pool = pool(REQUESTS_IN_FLIGHT);
    try {
      for (Future<Void> response : pool.invokeAll(requests)) {
        response.get();
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The thread was interrupted with requests in flight");
    } finally {
      pool.shutdownNow();
    }
  }
}

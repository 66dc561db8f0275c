package io.commitbridge.internal.engine;

import java.io.IOException;
import java.util.concurrent.Callable;

/**
 * Passes a checked exception through a method that does not declare it. Scala declares none, and
 * Spark handles IOExceptions. Some released methods of BridgeFileSystem must keep their signatures.
 */
public final class Undeclared {
  private Undeclared() {}

  /** A call without a result. */
  public interface Action {
    void run() throws IOException;
  }

  public static void run(Action action) {
    try {
      action.run();
    } catch (IOException e) {
      throw raise(e);
    }
  }

  public static <T> T call(Callable<T> call) {
    try {
      return call.call();
    } catch (Exception e) {
      throw raise(e);
    }
  }

  /** Throws the error as it is. The result lets a caller write {@code throw}. */
  @SuppressWarnings("unchecked")
  public static <E extends Throwable> RuntimeException raise(Throwable error) throws E {
    throw (E) error;
  }
}

package io.commitbridge.testing;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Polls for a state that has no event to wait on. */
public final class Await {
  private static final long LIMIT_MINUTES = 4;

  private Await() {}

  public static void until(BooleanSupplier condition) throws InterruptedException {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(LIMIT_MINUTES)) {
        throw new AssertionError("The condition is still false after " + LIMIT_MINUTES + " min");
      }
      Thread.sleep(10);
    }
  }
}

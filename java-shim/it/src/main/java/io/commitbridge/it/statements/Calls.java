package io.commitbridge.it.statements;

/** Passes the calls of the catalog, the daemon and stock Spark's committer to one listener. */
public final class Calls {
  /** Sees each call twice. If it throws, the call fails. */
  public interface Listener {
    void at(String call, boolean isAfter);
  }

  /** A call that may throw what Scala's code does not declare. */
  interface Call {
    Object run() throws Throwable;
  }

  private static volatile Listener listener;

  private Calls() {}

  /** Sets the listener, which may be null. */
  public static void listen(Listener next) {
    listener = next;
  }

  /** The listener does not see the calls that it causes itself. */
  static void report(String call, boolean isAfter) {
    Listener current = listener;
    if (current != null) {
      listener = null;
      try {
        current.at(call, isAfter);
      } finally {
        listener = current;
      }
    }
  }

  static Object around(String name, Call call) throws Throwable {
    report(name, false);
    Object result = call.run();
    report(name, true);
    return result;
  }
}

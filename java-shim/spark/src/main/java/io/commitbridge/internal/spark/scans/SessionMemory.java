package io.commitbridge.internal.spark.scans;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.util.ExecutionListenerManager;
import org.apache.spark.sql.util.QueryExecutionListener;

/**
 * Holds what a session remembers of its scans. It poses as a listener, because a session owns its
 * listeners, and shares them with the clones that run its streams and fill its caches. No part may
 * keep the session alive, because the context holds the listeners until their session is gone.
 */
public final class SessionMemory implements QueryExecutionListener {
  private final Map<Class<?>, Object> parts = new ConcurrentHashMap<>();

  private SessionMemory() {}

  /** The extension calls this first. Without the extension, a session's first write does. */
  public static SessionMemory of(SparkSession session) {
    ExecutionListenerManager listeners = session.listenerManager();
    synchronized (listeners) {
      for (QueryExecutionListener listener : listeners.listListeners()) {
        if (listener instanceof SessionMemory) {
          return (SessionMemory) listener;
        }
      }
      SessionMemory memory = new SessionMemory();
      listeners.register(memory);
      return memory;
    }
  }

  /** Gives this object back to a session whose program has cleared its listeners. */
  public void restore(SparkSession session) {
    SessionMemory found = of(session);
    if (found != this) {
      session.listenerManager().register(this);
      session.listenerManager().unregister(found);
    }
  }

  /** Returns the session's one object of a class. */
  public <T> T part(Class<T> type, Supplier<T> create) {
    return type.cast(parts.computeIfAbsent(type, any -> create.get()));
  }

  @Override
  public void onSuccess(String action, QueryExecution query, long nanos) {}

  @Override
  public void onFailure(String action, QueryExecution query, Exception error) {}
}

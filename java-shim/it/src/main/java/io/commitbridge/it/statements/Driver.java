package io.commitbridge.it.statements;

import io.commitbridge.it.statements.Scenario.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;

/** A session with its own thread, so that it shares no lock or thread-local with another. */
final class Driver implements AutoCloseable {
  final SparkSession session;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();

  Driver(SparkSession session) {
    this.session = session;
    // A thread that started later would inherit the execution ID of a held statement.
    call(session::sessionState);
  }

  <T> T call(Supplier<T> action) {
    return CompletableFuture.supplyAsync(action, thread).join();
  }

  /** The result is null for a success, and otherwise the error. */
  CompletableFuture<Throwable> start(Statement statement, Table table) {
    return CompletableFuture.supplyAsync(() -> {
      try {
        SparkSession.setActiveSession(session);
        session.sessionState().catalog().invalidateAllCachedTables();
        statement.run(session, table);
        return null;
      } catch (Exception | AssertionError e) {
        return e;
      }
    }, thread);
  }

  boolean succeeds(Statement statement, Table table) {
    return start(statement, table).join() == null;
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}

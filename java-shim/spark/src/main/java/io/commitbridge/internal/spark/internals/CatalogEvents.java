package io.commitbridge.internal.spark.internals;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogEventListener;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;
import org.slf4j.LoggerFactory;

/** Listens to the catalog that a session shares with others. */
public final class CatalogEvents {
  private static final Set<ExternalCatalogWithListener> WATCHED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private CatalogEvents() {}

  /** Does nothing if the catalog has a listener of the jar already. */
  public static void watch(SparkSession session, ExternalCatalogEventListener listener) {
    try {
      ExternalCatalogWithListener catalog = Catalogs.external(session);
      if (WATCHED.add(catalog)) {
        catalog.addListener(survivingCancels(listener));
      }
    } catch (RuntimeException | LinkageError e) {
      LoggerFactory.getLogger(CatalogEvents.class)
          .debug("Could not register a listener with Spark's catalog: {}", e.toString());
    }
  }

  /**
   * Cancelling a statement interrupts its thread. If that happens during an event, Spark removes
   * the listener for good, drops the interrupt and goes on with the statement. The returned
   * listener drops the interrupt itself, so that it stays registered.
   */
  private static ExternalCatalogEventListener survivingCancels(
      ExternalCatalogEventListener listener) {
    return event -> {
      try {
        listener.onEvent(event);
      } catch (Exception e) {
        // Scala's code throws checked exceptions without declaring them.
        if (!Thread.interrupted() && !(e instanceof InterruptedException)) {
          throw e;
        }
        listener.onEvent(event);
      } finally {
        Thread.interrupted();
      }
    };
  }
}

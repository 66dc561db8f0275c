package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkFrame;
import java.util.function.Predicate;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import scala.Option;

/**
 * A session's catalog that skips the drop of {@code saveAsTable}. Before 4.1, Spark drops the table
 * before it has a plan, so no rule could prevent that. The planner then replaces or drops the
 * table.
 */
public final class HeldDrops extends ExternalCatalogWithListener {
  private static final ThreadLocal<String> HELD = new ThreadLocal<>();

  private final ExternalCatalog shared;
  private final Predicate<TableIdentifier> isHeld;

  private HeldDrops(ExternalCatalog shared, Predicate<TableIdentifier> isHeld) {
    super(shared);
    this.shared = shared;
    this.isHeld = isHeld;
  }

  public static void install(SparkSession session, Predicate<TableIdentifier> isHeld) {
    SessionCatalog catalog = Catalogs.state(session).catalog();
    SparkField.EXTERNAL_CATALOG.write(catalog, new HeldDrops(catalog.externalCatalog(), isHeld));
  }

  /**
   * Whether this thread's drop of the table was skipped. It is true only once, because a tool may
   * plan a finished command again, and the new table must then not be dropped.
   */
  public static boolean take(TableIdentifier name) {
    boolean wasHeld = name.database().exists(
        database -> (database + "." + name.table()).equalsIgnoreCase(HELD.get()));
    HELD.remove();
    return wasHeld;
  }

  /** Other extensions reach Hive's client through this method. */
  @Override
  public ExternalCatalog unwrapped() {
    return shared instanceof ExternalCatalogWithListener
        ? ((ExternalCatalogWithListener) shared).unwrapped() : shared;
  }

  @Override
  public void dropTable(String database, String table, boolean ifExists, boolean purge) {
    if (SparkFrame.SAVE_AS_TABLE.isCalling("dropTable")
        && isHeld.test(TableIdentifier.apply(table, Option.apply(database)))) {
      HELD.set(database + "." + table);
    } else {
      super.dropTable(database, table, ifExists, purge);
    }
  }
}

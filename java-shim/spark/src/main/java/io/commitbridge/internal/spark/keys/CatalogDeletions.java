package io.commitbridge.internal.spark.keys;

import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.DropDatabaseEvent;
import org.apache.spark.sql.catalyst.catalog.DropDatabasePreEvent;
import org.apache.spark.sql.catalyst.catalog.DropTableEvent;
import org.apache.spark.sql.catalyst.catalog.DropTablePreEvent;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogEvent;
import org.apache.spark.sql.catalyst.catalog.RenameTableEvent;
import org.apache.spark.sql.catalyst.catalog.RenameTablePreEvent;

/**
 * Records the tables that the application drops or renames, with whichever command. The catalog
 * reports each change before and after it, on the thread of that command.
 */
public final class CatalogDeletions {
  /** The tables of this thread's latest command, as they were before it. */
  private static final ThreadLocal<List<CatalogTable>> PENDING =
      ThreadLocal.withInitial(ArrayList::new);

  private CatalogDeletions() {}

  public static void onEvent(SparkSession session, ExternalCatalogEvent event) {
    ExternalCatalog catalog = Catalogs.external(session);
    if (event instanceof DropTablePreEvent) {
      DropTablePreEvent drop = (DropTablePreEvent) event;
      expect(catalog, drop.database(), Collections.singletonList(drop.name()));
    } else if (event instanceof RenameTablePreEvent) {
      RenameTablePreEvent rename = (RenameTablePreEvent) event;
      expect(catalog, rename.database(), Collections.singletonList(rename.name()));
    } else if (event instanceof DropDatabasePreEvent) {
      String database = ((DropDatabasePreEvent) event).database();
      expect(catalog, database, catalog.databaseExists(database)
          ? SparkMethod.LIST_TABLES.list(catalog, database) : Collections.emptyList());
    } else if (event instanceof RenameTableEvent) {
      RenameTableEvent rename = (RenameTableEvent) event;
      // An external table keeps its directory, and a view has none.
      PENDING.get().removeIf(old -> !Catalogs.ownsItsFiles(old));
      if (!PENDING.get().isEmpty()) {
        History.OF_DRIVER.deletions.filled(
            new Path(catalog.getTable(rename.database(), rename.newName()).location()), null);
      }
      confirm(session);
    } else if (event instanceof DropTableEvent || event instanceof DropDatabaseEvent) {
      confirm(session);
    }
  }

  private static void expect(ExternalCatalog catalog, String database, List<String> names) {
    PENDING.remove();
    if (!names.isEmpty()) {
      List<CatalogTable> tables =
          SparkMethod.TABLES_BY_NAME.list(catalog, database, ByName.seq(names));
      tables.removeIf(table -> table.storage().locationUri().isEmpty());
      PENDING.set(tables);
    }
  }

  private static void confirm(SparkSession session) {
    for (CatalogTable table : PENDING.get()) {
      Path directory = new Path(table.location());
      Kind kind = Catalogs.ownsItsFiles(table) ? Kind.DELETED : Kind.LEFT_FILES;
      History.OF_DRIVER.deletions.add(
          new Deletion(directory, directory, kind, session, System.nanoTime()));
    }
    PENDING.remove();
  }
}

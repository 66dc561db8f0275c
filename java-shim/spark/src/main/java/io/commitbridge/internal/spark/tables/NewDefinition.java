package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.settings.ObjectOptions;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.store.Stores;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.execution.datasources.DataSource;
import org.apache.spark.sql.execution.datasources.FileFormat;
import org.apache.spark.sql.execution.datasources.v2.FileDataSourceV2;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The table that an overwriting {@code saveAsTable} asks for. It has no schema yet. */
public final class NewDefinition {
  private static final Logger LOG = LoggerFactory.getLogger(NewDefinition.class);

  public final CatalogTable table;
  public final Configuration conf;
  public final Path location;
  private final SparkSession session;

  public NewDefinition(SparkSession session, CatalogTable table) {
    this.session = session;
    this.table = table;
    SessionState state = Catalogs.state(session);
    conf = state.newHadoopConfWithOptions(table.storage().properties());
    location = new Path(table.storage().locationUri().isDefined()
        ? table.location() : state.catalog().defaultTablePath(table.identifier()));
  }

  /** Whether the table is a Hive table or a file source table, and not a view or a Delta table. */
  public static boolean isPlain(SparkSession session, CatalogTable table) {
    if (table.provider().isEmpty() || isHive(table)) {
      return isHive(table);
    }
    Class<?> source =
        DataSource.lookupDataSource(table.provider().get(), Catalogs.state(session).conf());
    return !CreatableRelationProvider.class.isAssignableFrom(source)
        && (FileFormat.class.isAssignableFrom(source)
            || FileDataSourceV2.class.isAssignableFrom(source));
  }

  public static boolean isHive(CatalogTable table) {
    return table.provider().exists("hive"::equalsIgnoreCase);
  }

  boolean isManaged() {
    return table.tableType().equals(CatalogTableType.MANAGED());
  }

  /** Whether the daemon is to publish the table's files. */
  public boolean isBridged() {
    // Spark writes a relative path below one directory, and registers it below another.
    return location.isUriPathAbsolute() && Destination.isBridged(location, conf)
        && isPlain(session, table);
  }

  /**
   * Call this if the old table will be dropped before the write. It raises the refusals that would
   * otherwise follow that drop.
   *
   * @param needsDaemon false if Hive moves the files
   */
  public void beforeEarlyDrop(String reason, boolean needsDaemon) throws IOException {
    String name = table.identifier().unquotedString();
    if (!isPlain(session, table)) {
      return;
    }
    if (KeepNewFiles.isSet(conf)) {
      throw KeepNewFiles.refusal(
          name, "saveAsTable would drop the table first: " + reason + ". Use insertInto");
    }
    if (table.storage().properties().keysIterator().exists(ReplacePartitions::isReplaceWhere)) {
      throw ReplacePartitions.refusalOfReplaceWhere(name);
    }
    if (!isBridged()) {
      ObjectOptions.refuseFileName(location, conf);
      return;
    }
    if (needsDaemon) {
      Stores stores = new Stores(conf, Progress.NONE);
      Path directory = Destination.qualify(location, conf);
      stores.protectionOf(directory);
      // As SetupJob would, this fails without a daemon or outside the daemon's roots.
      stores.repair(directory);
    }
    LOG.warn("saveAsTable drops the table {} before it writes, because {}. If the write fails, the"
        + " table is gone. INSERT OVERWRITE and insertInto keep it", name, reason);
  }
}

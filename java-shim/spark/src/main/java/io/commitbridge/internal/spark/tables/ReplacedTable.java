package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.datasources.DataSource;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/**
 * A table that {@code saveAsTable} overwrites. Stock Spark drops the table, writes, and creates it
 * again, so a failed write loses the table. Here one commit replaces the files, and only then does
 * {@link CatalogEntry} change the catalog. See docs/design/spark.md#overwriting-a-table.
 */
public final class ReplacedTable {
  /** The write option which says that the old table still exists while the tasks run. */
  public static final String KEEPS_TABLE = "commitbridge.internal.keeps-table";
  private static final String OVERWRITE_MODE = "partitionOverwriteMode";

  /** Writes the files of a Hive table that is not in the catalog yet. */
  public interface HiveWriter {
    /** After the commit, it gives the written partitions' directories to {@code createTable}. */
    void write(SparkSession session, CatalogTable table, LogicalPlan query,
        Map<String, String> options, Consumer<Collection<Path>> createTable);
  }

  private final SparkSession session;
  private final SessionState state;
  private final NewDefinition wanted;
  private final LogicalPlan query;
  private final Path directory;
  /** The new table with its location and the query's schema. */
  private final CatalogTable table;

  public ReplacedTable(SparkSession session, NewDefinition wanted, LogicalPlan query) {
    this.session = session;
    this.wanted = wanted;
    this.query = query;
    state = Catalogs.state(session);
    directory = Destination.qualify(wanted.location, wanted.conf);
    URI location = (wanted.location.toUri().isAbsolute() ? wanted.location : directory).toUri();
    table = SparkMethod.COPY_WITH_SCHEMA.copy(SparkMethod.COPY_WITH_STORAGE.copy(wanted.table,
        SparkMethod.COPY_WITH_LOCATION.copy(wanted.table.storage(), Option.apply(location))),
        query.schema());
  }

  public void overwrite(HiveWriter hive) {
    CatalogTable old = Catalogs.table(session, table.identifier());
    // Stock Spark's drop would have deleted all that the directory holds.
    boolean isEmptied = Catalogs.ownsItsFiles(old)
        && Place.of(directory).isWithin(Place.of(new Path(old.location())));
    if (!isEmptied) {
      state.catalog().validateTableLocation(wanted.table);
    }
    Catalogs.verifyColumns(session, table);
    CatalogEntry entry = new CatalogEntry(session, storedForm());
    if (KeepNewFiles.isSet(wanted.conf) && !entry.isUnchanged()) {
      throw Undeclared.raise(KeepNewFiles.refusal(table.identifier().unquotedString(),
          "saveAsTable changes the table's definition. Use insertInto"));
    }
    Map<String, String> options = new HashMap<>();
    options.put(KEEPS_TABLE, "true");
    if (NewDefinition.isHive(table)) {
      options.put(ReplacedPaths.DESTINATION, Boolean.toString(isEmptied));
      hive.write(session, table, query, options, entry::replaceHiveTable);
    } else {
      writeFiles(options, isEmptied);
      entry.replaceFileSourceTable();
    }
    SparkMethod.UPDATE_STATS.callStatic(session, table);
    state.catalog().refreshTable(table.identifier());
  }

  /** Returns the table with the schema that Spark's own command would store. */
  private CatalogTable storedForm() {
    StructType schema = NewDefinition.isHive(table)
        ? table.schema() : Catalogs.withoutInternalMetadata(table.schema().asNullable());
    return SparkMethod.COPY_WITH_SCHEMA.copy(
        table, CharVarcharUtils.getRawSchema(schema, state.conf()));
  }

  /** Overwrites the directory as Spark's own command does, without touching the catalog. */
  private void writeFiles(Map<String, String> options, boolean isEmptied) {
    options.put("path", wanted.location.toString());
    if (isEmptied) {
      options.put(OVERWRITE_MODE, "static");
      // Spark ignores the case of option names, and would pick any one of two spellings.
      table.storage().properties().keysIterator().foreach(
          key -> key.equalsIgnoreCase(OVERWRITE_MODE) ? options.put(key, "static") : null);
    }
    DataSource source = (DataSource) SparkMethod.NEW_DATA_SOURCE.callStatic(session,
        table.provider().get(), ByName.seq(new ArrayList<>()), Option.empty(),
        SparkMethod.PARTITION_COLUMN_NAMES.call(table), table.bucketSpec(),
        ByName.with(table.storage().properties(), options));
    state.executePlan(source.planForWriting(SaveMode.Overwrite, query), CommandExecutionMode.ALL())
        .assertCommandExecuted();
  }
}

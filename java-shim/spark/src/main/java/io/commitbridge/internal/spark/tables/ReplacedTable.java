package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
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
 * A table that {@code saveAsTable} overwrites. Stock Spark drops the table before its first task,
 * so a failed task loses the table. Here the write runs while {@link CatalogEntry} decides.
 */
public final class ReplacedTable {
  private static final String OVERWRITE_MODE = "partitionOverwriteMode";

  /** Writes the files of a Hive table that is not in the catalog yet. */
  public interface HiveWriter {
    void write(
        SparkSession session, CatalogTable table, LogicalPlan query, Map<String, String> options);
  }

  private final SparkSession session;
  private final SessionState state;
  private final NewDefinition wanted;
  private final LogicalPlan query;
  /** The new table with its location and the query's schema. */
  private final CatalogTable table;

  public ReplacedTable(SparkSession session, NewDefinition wanted, LogicalPlan query) {
    this.session = session;
    this.wanted = wanted;
    this.query = query;
    state = Catalogs.state(session);
    Path directory = Destination.qualify(wanted.location, wanted.conf);
    URI location = (wanted.location.toUri().isAbsolute() ? wanted.location : directory).toUri();
    table = SparkMethod.COPY_WITH_SCHEMA.copy(SparkMethod.COPY_WITH_STORAGE.copy(wanted.table,
        SparkMethod.COPY_WITH_LOCATION.copy(wanted.table.storage(), Option.apply(location))),
        query.schema());
  }

  public void overwrite(HiveWriter hive) throws IOException {
    CatalogEntry entry = new CatalogEntry(session, wanted, storedForm(), query);
    Map<String, String> options = new HashMap<>();
    try {
      entry.beforeTasks();
      if (NewDefinition.isHive(table)) {
        // A managed table has only the new files, in any mode, as its directory must begin empty.
        options.put(ReplacedPaths.DESTINATION, Boolean.toString(wanted.isManaged()));
        entry.during(options, () -> hive.write(session, table, query, options));
      } else {
        entry.during(options, () -> writeFiles(options));
      }
      entry.afterWrite();
    } catch (Exception e) {
      entry.afterFailure(e);
      throw e;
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
  private void writeFiles(Map<String, String> options) {
    options.put("path", wanted.location.toString());
    if (wanted.isManaged()) {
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

package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.statement.HiveInsert;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.PlanLater;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.command.DataWritingCommand;
import org.apache.spark.sql.execution.command.DataWritingCommandExec;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.collection.immutable.List$;

/**
 * Replaces {@code INSERT OVERWRITE DIRECTORY … STORED AS} by the command that file sources use, with
 * Hive's own writers. Spark's command would write to a staging directory and move the files.
 */
public final class HiveWrites {
  private final SparkSession session;

  public HiveWrites(SparkSession session) {
    this.session = session;
  }

  /**
   * Replaces the command in the physical plan only, so that authorization and lineage tools find
   * Spark's own in the logical plans. An empty result leaves the planning to Spark.
   */
  public List<SparkPlan> plan(LogicalPlan insert) {
    CatalogStorageFormat storage =
        (CatalogStorageFormat) SparkMethod.DIRECTORY_STORAGE.call(insert);
    if ((Boolean) SparkMethod.DIRECTORY_IS_LOCAL.call(insert) || storage.locationUri().isEmpty()
        || storage.serde().isEmpty()) {
      return Collections.emptyList();
    }
    Path destination = new Path(storage.locationUri().get());
    Configuration conf = Catalogs.configuration(session);
    if (!Destination.isBridged(destination, conf)) {
      return Collections.emptyList();
    }
    LogicalPlan query = (LogicalPlan) SparkMethod.DIRECTORY_QUERY.call(insert);
    // The optimizer may have changed the case of the query's column names.
    List<String> names = SparkMethod.DIRECTORY_COLUMNS.list(insert);
    StructType schema = new StructType();
    for (StructField field : query.schema().fields()) {
      schema = schema.add(names.get(schema.length()), field.dataType(),
          field.nullable(), field.metadata());
    }
    // As the command itself does when it runs: a table that nobody else sees, for Hive's writers.
    CatalogTable table = (CatalogTable) SparkMethod.NEW_TABLE.callStatic(
        TableIdentifier.apply(storage.locationUri().get().toString(), Option.apply("default")),
        CatalogTableType.EXTERNAL(), storage, schema, Option.apply("hive"));
    if (!HiveFormats.isHives(table)) {
      return Collections.emptyList();
    }
    SparkMethod.CHECK_COLUMNS.callStatic(table);
    Object none = ByName.emptyMap();
    boolean overwrite = (Boolean) SparkMethod.DIRECTORY_OVERWRITES.call(insert);
    LogicalPlan asTable = (LogicalPlan) SparkMethod.NEW_HIVE_INSERT.callStatic(
        table, none, query, overwrite, false, ByName.seq(names));
    Map<String, String> options = ownSettings(asTable, conf);
    options.put(HiveInsert.OVERWRITES_DIRECTORY, Boolean.toString(overwrite));
    Object write = SparkMethod.NEW_FILE_WRITE.callStatic(destination,
        none, false, List$.MODULE$.empty(), Option.empty(), SparkMethod.INSERT_FORMAT.call(asTable),
        ByName.with(none, options), query,
        overwrite ? SaveMode.Overwrite : SaveMode.Append, Option.empty(), Option.empty(),
        ByName.seq(names));
    return Collections.singletonList(
        new DataWritingCommandExec((DataWritingCommand) write, new PlanLater(query)));
  }

  /** What the command would set for its own job alone, by the table's properties and the session. */
  private Map<String, String> ownSettings(LogicalPlan insert, Configuration without) {
    Configuration conf =
        (Configuration) SparkMethod.STAGING_CONF.call(SparkMethod.INSERT_STAGING.call(insert));
    Map<String, String> added = new TreeMap<>();
    for (Map.Entry<String, String> entry : conf) {
      if (!entry.getValue().equals(without.getRaw(entry.getKey()))) {
        added.put(entry.getKey(), entry.getValue());
      }
    }
    return added;
  }
}

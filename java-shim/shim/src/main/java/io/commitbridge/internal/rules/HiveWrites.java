package io.commitbridge.internal.rules;

import io.commitbridge.internal.engine.Destination;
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
import org.apache.spark.sql.execution.command.DDLUtils;
import org.apache.spark.sql.execution.command.DataWritingCommand;
import org.apache.spark.sql.execution.command.DataWritingCommandExec;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.collection.immutable.List$;

/**
 * Replaces {@code INSERT OVERWRITE DIRECTORY … STORED AS} by the command that file sources use, with
 * Hive's own writers. Spark's command would write to a staging directory and move the files.
 */
@CallsByName({
    ".catalyst.catalog.CatalogTable"
        + " new(TableIdentifier,CatalogTableType,CatalogStorageFormat,StructType,Option)",
    ".execution.command.DDLUtils$ checkTableColumns(CatalogTable)",
    ".execution.datasources.InsertIntoHadoopFsRelationCommand"
        + " new(Path,Map,boolean,Seq,Option,FileFormat,Map,LogicalPlan,SaveMode,Option,Option,Seq)",
    ".hive.execution.HiveTempPath hadoopConf()",
    ".hive.execution.InsertIntoHiveDirCommand storage() isLocal() query() overwrite()"
        + " outputColumnNames()",
    ".hive.execution.InsertIntoHiveTable fileFormat() hiveTmpPath()",
    ".hive.execution.InsertIntoHiveTable$ apply(CatalogTable,Map,LogicalPlan,boolean,boolean,Seq)"})
final class HiveWrites {
  private final SparkSession session;

  HiveWrites(SparkSession session) {
    this.session = session;
  }

  /**
   * Replaces the command in the physical plan only, so that authorization and lineage tools find
   * Spark's own in the logical plans. An empty result leaves the planning to Spark.
   */
  List<SparkPlan> plan(LogicalPlan insert) throws ReflectiveOperationException {
    CatalogStorageFormat storage = (CatalogStorageFormat) ByName.call(insert, "storage");
    if ((Boolean) ByName.call(insert, "isLocal") || storage.locationUri().isEmpty()
        || storage.serde().isEmpty()) {
      return Collections.emptyList();
    }
    Path destination = new Path(storage.locationUri().get());
    Configuration conf = Catalogs.state(session).newHadoopConf();
    if (!Destination.isBridged(destination, conf)) {
      return Collections.emptyList();
    }
    LogicalPlan query = (LogicalPlan) ByName.call(insert, "query");
    // The optimizer may have changed the case of the query's column names.
    Object names = ByName.call(insert, "outputColumnNames");
    StructType schema = new StructType();
    for (StructField field : query.schema().fields()) {
      schema = schema.add((String) ByName.call(names, "apply", schema.length()), field.dataType(),
          field.nullable(), field.metadata());
    }
    // As the command itself does when it runs: a table that nobody else sees, for Hive's writers.
    CatalogTable table = (CatalogTable) ByName.create(CatalogTable.class,
        TableIdentifier.apply(storage.locationUri().get().toString(), Option.apply("default")),
        CatalogTableType.EXTERNAL(), storage, schema, Option.apply("hive"));
    if (!HiveFormats.isHives(table)) {
      return Collections.emptyList();
    }
    ByName.callObject(DDLUtils.class, "checkTableColumns", table);
    Object none = ByName.emptyMap();
    boolean overwrite = (Boolean) ByName.call(insert, "overwrite");
    LogicalPlan asTable = (LogicalPlan) ByName.callObject(Class.forName(HiveFormats.TABLE), "apply",
        table, none, query, overwrite, false, names);
    Map<String, String> options = ownSettings(asTable, conf);
    options.put(HiveInsert.OVERWRITES_DIRECTORY, Boolean.toString(overwrite));
    Object write = ByName.create(InsertIntoHadoopFsRelationCommand.class, destination,
        none, false, List$.MODULE$.empty(), Option.empty(), ByName.call(asTable, "fileFormat"),
        ByName.with(none, options), query,
        overwrite ? SaveMode.Overwrite : SaveMode.Append, Option.empty(), Option.empty(), names);
    return Collections.singletonList(
        new DataWritingCommandExec((DataWritingCommand) write, new PlanLater(query)));
  }

  /** What the command would set for its own job alone, by the table's properties and the session. */
  private Map<String, String> ownSettings(LogicalPlan insert, Configuration without)
      throws ReflectiveOperationException {
    Configuration conf =
        (Configuration) ByName.call(ByName.call(insert, "hiveTmpPath"), "hadoopConf");
    Map<String, String> added = new TreeMap<>();
    for (Map.Entry<String, String> entry : conf) {
      if (!entry.getValue().equals(without.getRaw(entry.getKey()))) {
        added.put(entry.getKey(), entry.getValue());
      }
    }
    return added;
  }
}

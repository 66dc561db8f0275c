package io.commitbridge.internal.rules;

import io.commitbridge.internal.engine.HiddenFiles;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.execution.command.DDLUtils;
import org.apache.spark.sql.execution.datasources.DataSourceAnalysis;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.collection.immutable.List;
import scala.collection.immutable.List$;

/**
 * Makes writes of Hive's formats the command that file sources use, with Hive's own writers. Spark's
 * commands for them let tasks write into a staging directory, from where Hive moves the files.
 */
final class HiveWrites {
  private static final String PACKAGE = "org.apache.spark.sql.hive.execution.";
  private static final String TABLE = PACKAGE + "InsertIntoHiveTable";
  private static final String DIRECTORY = PACKAGE + "InsertIntoHiveDirCommand";
  private static final String CLIENT = "org.apache.spark.sql.hive.client.HiveClientImpl";
  /** Formats of others may write elsewhere than where they are told to. */
  private static final String HIVES_FORMATS = "org.apache.hadoop.hive.ql.io.";

  private final SparkSession session;

  HiveWrites(SparkSession session) {
    this.session = session;
  }

  /** Where a command of Hive's writes; null for any other. */
  static Path destination(LogicalPlan plan) throws ReflectiveOperationException {
    switch (plan.getClass().getName()) {
      case TABLE:
        return new Path(((CatalogTable) ByName.call(plan, "table")).location());
      case DIRECTORY:
        CatalogStorageFormat storage = (CatalogStorageFormat) ByName.call(plan, "storage");
        boolean isLocal = (Boolean) ByName.call(plan, "isLocal");
        return isLocal || storage.locationUri().isEmpty()
            ? null : new Path(storage.locationUri().get());
      default:
        return null;
    }
  }

  /** The command in its place, or the same where the format can't be written by it. */
  LogicalPlan replace(LogicalPlan plan) throws ReflectiveOperationException {
    return plan.getClass().getName().equals(TABLE) ? replaceTable(plan) : replaceDirectory(plan);
  }

  private LogicalPlan replaceTable(LogicalPlan insert) throws ReflectiveOperationException {
    CatalogTable table = (CatalogTable) ByName.call(insert, "table");
    if (!isHives(table)) {
      return insert;
    }
    scala.collection.immutable.Map<?, ?> fixed =
        (scala.collection.immutable.Map<?, ?>) ByName.call(insert, "staticPartitions");
    LogicalPlan query = (LogicalPlan) ByName.call(insert, "query");
    StructType partitions = table.partitionSchema();
    if (!fixed.isEmpty()) {
      // File sources want all columns of the table. Of the third argument only the size counts.
      query = (LogicalPlan) ByName.create(Project.class, ByName.callObject(
          DataSourceAnalysis.class, "convertStaticPartitions",
          ByName.call(query, "output"), ByName.call(insert, "partition"), table.schema(), partitions),
          query);
    }
    Map<String, String> options = ownSettings(insert);
    // As Hive: only partitions that are written are replaced, and there is no marker.
    options.put("partitionOverwriteMode", "dynamic");
    options.put(FileOutputCommitter.SUCCESSFUL_JOB_OUTPUT_DIR_MARKER, "false");
    options.put(HiddenFiles.KEEP, "true");
    return write(insert, query, new Path(table.location()), fixed,
        ByName.call(ByName.call(query, "output"), "takeRight", partitions.fieldNames().length),
        ByName.with(ByName.call(insert, "options"), options),
        Option.apply(table), Option.apply(HiveTableIndex.of(session, table)));
  }

  private LogicalPlan replaceDirectory(LogicalPlan insert) throws ReflectiveOperationException {
    CatalogStorageFormat storage = (CatalogStorageFormat) ByName.call(insert, "storage");
    LogicalPlan query = (LogicalPlan) ByName.call(insert, "query");
    if (storage.serde().isEmpty()) {
      return insert;
    }
    // As the command itself does when it runs: a table that nobody else sees, for Hive's writers.
    CatalogTable table = (CatalogTable) ByName.create(CatalogTable.class,
        TableIdentifier.apply(storage.locationUri().get().toString(), Option.apply("default")),
        CatalogTableType.EXTERNAL(), storage, query.schema(), Option.apply("hive"));
    if (!isHives(table)) {
      return insert;
    }
    ByName.callObject(DDLUtils.class, "checkTableColumns", table);
    Object none = ByName.callObject(scala.collection.immutable.Map.class, "empty");
    LogicalPlan asTable = (LogicalPlan) ByName.callObject(Class.forName(TABLE), "apply",
        table, none, query, ByName.call(insert, "overwrite"), false, names(query));
    return write(asTable, query, destination(insert), none, List$.MODULE$.empty(),
        ByName.with(none, ownSettings(asTable)), Option.empty(), Option.empty());
  }

  private static LogicalPlan write(LogicalPlan insert, LogicalPlan query, Path path, Object fixed,
      Object partitionColumns, Object options, Option<?> table, Option<?> index)
      throws ReflectiveOperationException {
    boolean overwrite = (Boolean) ByName.call(insert, "overwrite");
    return (LogicalPlan) ByName.create(InsertIntoHadoopFsRelationCommand.class, path, fixed,
        ByName.call(insert, "ifPartitionNotExists"), partitionColumns,
        ByName.call(insert, "bucketSpec"), ByName.call(insert, "fileFormat"), options, query,
        overwrite ? SaveMode.Overwrite : SaveMode.Append, table, index, names(query));
  }

  /** Whether Hive writes the table by a format of its own, which it also does in place of some others. */
  private static boolean isHives(CatalogTable table) throws ReflectiveOperationException {
    Object hiveTable = ByName.callObject(Class.forName(CLIENT), "toHiveTable", table, Option.empty());
    Class<?> format = (Class<?>) Class.forName(HIVES_FORMATS + "HiveFileFormatUtils")
        .getMethod("getOutputFormatSubstitute", Class.class)
        .invoke(null, ByName.call(hiveTable, "getOutputFormatClass"));
    return format != null && format.getName().startsWith(HIVES_FORMATS)
        && !format.getName().contains("PassThrough");
  }

  /** What the command would set for its own job alone, by the table's properties and the session. */
  private Map<String, String> ownSettings(LogicalPlan insert)
      throws ReflectiveOperationException {
    Configuration conf =
        (Configuration) ByName.call(ByName.call(insert, "hiveTmpPath"), "hadoopConf");
    Configuration without = WriteRule.configuration(session);
    Map<String, String> added = new TreeMap<>();
    for (Map.Entry<String, String> entry : conf) {
      if (!entry.getValue().equals(without.getRaw(entry.getKey()))) {
        added.put(entry.getKey(), entry.getValue());
      }
    }
    return added;
  }

  private static List<String> names(LogicalPlan query) {
    String[] names = query.schema().fieldNames();
    List<String> list = List$.MODULE$.empty();
    for (int i = names.length - 1; i >= 0; i--) {
      list = list.$colon$colon(names[i]);
    }
    return list;
  }
}

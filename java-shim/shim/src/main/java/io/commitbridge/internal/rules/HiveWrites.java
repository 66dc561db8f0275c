package io.commitbridge.internal.rules;

import java.util.Arrays;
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
import org.apache.spark.sql.execution.command.DDLUtils;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import scala.Option;
import scala.collection.immutable.List$;

/**
 * Replaces {@code INSERT OVERWRITE DIRECTORY … STORED AS} by the command that file sources use, with
 * Hive's own writers. Spark's command would write to a staging directory and move the files.
 */
final class HiveWrites {
  private static final String PACKAGE = "org.apache.spark.sql.hive.execution.";
  static final String TABLE = PACKAGE + "InsertIntoHiveTable";
  private static final String DIRECTORY = PACKAGE + "InsertIntoHiveDirCommand";
  private static final String CLIENT = "org.apache.spark.sql.hive.client.HiveClientImpl";
  /** Formats of others may write elsewhere than where they are told to. */
  private static final String HIVES_FORMATS = "org.apache.hadoop.hive.ql.io.";

  private final SparkSession session;

  HiveWrites(SparkSession session) {
    this.session = session;
  }

  /** Returns the directory that the command overwrites, or null for any other plan. */
  static Path destination(LogicalPlan plan) throws ReflectiveOperationException {
    if (!plan.getClass().getName().equals(DIRECTORY)) {
      return null;
    }
    CatalogStorageFormat storage = (CatalogStorageFormat) ByName.call(plan, "storage");
    boolean isLocal = (Boolean) ByName.call(plan, "isLocal");
    return isLocal || storage.locationUri().isEmpty()
        ? null : new Path(storage.locationUri().get());
  }

  /** The command in its place, or the same where the format can't be written by it. */
  LogicalPlan replace(LogicalPlan insert) throws ReflectiveOperationException {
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
    Object none = ByName.emptyMap();
    Object names = ByName.seq(Arrays.asList(query.schema().fieldNames()));
    boolean overwrite = (Boolean) ByName.call(insert, "overwrite");
    LogicalPlan asTable = (LogicalPlan) ByName.callObject(Class.forName(TABLE), "apply",
        table, none, query, overwrite, false, names);
    return (LogicalPlan) ByName.create(InsertIntoHadoopFsRelationCommand.class, destination(insert),
        none, false, List$.MODULE$.empty(), Option.empty(), ByName.call(asTable, "fileFormat"),
        ByName.with(none, ownSettings(asTable)), query,
        overwrite ? SaveMode.Overwrite : SaveMode.Append, Option.empty(), Option.empty(), names);
  }

  /** Whether Hive writes the table by a format of its own, which it also does in place of some others. */
  static boolean isHives(CatalogTable table) throws ReflectiveOperationException {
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
}

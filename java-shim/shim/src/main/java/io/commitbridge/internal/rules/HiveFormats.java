package io.commitbridge.internal.rules;

import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import scala.Option;

/** Tells Hive's own output formats from others, which may move their files or write elsewhere. */
@CallsByName({
    ".hive.client.HiveClientImpl$ toHiveTable(CatalogTable,Option)",
    "org.apache.hadoop.hive.ql.io.HiveFileFormatUtils getOutputFormatSubstitute(Class)",
    "org.apache.hadoop.hive.ql.metadata.Table getOutputFormatClass()"})
public final class HiveFormats {
  /** Spark's two commands that write these formats. */
  static final String TABLE = "org.apache.spark.sql.hive.execution.InsertIntoHiveTable";
  static final String DIRECTORY = "org.apache.spark.sql.hive.execution.InsertIntoHiveDirCommand";
  private static final String CLIENT = "org.apache.spark.sql.hive.client.HiveClientImpl";
  private static final String PACKAGE = "org.apache.hadoop.hive.ql.io.";

  private HiveFormats() {}

  /** Whether the class is one of Hive's output formats, and not its adapter for other formats. */
  public static boolean isHives(String className) {
    return className.startsWith(PACKAGE) && !className.contains("PassThrough");
  }

  /** Hive also uses a format of its own in place of some of Hadoop's. */
  static boolean isHives(CatalogTable table) throws ReflectiveOperationException {
    Object hive = ByName.callObject(Class.forName(CLIENT), "toHiveTable", table, Option.empty());
    Class<?> format = (Class<?>) Class.forName(PACKAGE + "HiveFileFormatUtils")
        .getMethod("getOutputFormatSubstitute", Class.class)
        .invoke(null, ByName.call(hive, "getOutputFormatClass"));
    return format != null && isHives(format.getName());
  }
}

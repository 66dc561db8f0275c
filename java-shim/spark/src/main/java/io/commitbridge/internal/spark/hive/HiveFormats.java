package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.spark.internals.SparkMethod;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import scala.Option;

/** Tells Hive's own output formats from others, which may move their files or write elsewhere. */
public final class HiveFormats {
  private static final String PACKAGE = "org.apache.hadoop.hive.ql.io.";

  private HiveFormats() {}

  /** Whether the class is one of Hive's output formats, and not its adapter for other formats. */
  public static boolean isHives(String className) {
    return className.startsWith(PACKAGE) && !className.contains("PassThrough");
  }

  /** Hive also uses a format of its own in place of some of Hadoop's. */
  static boolean isHives(CatalogTable table) {
    Object hive = SparkMethod.TO_HIVE_TABLE.callStatic(table, Option.empty());
    Class<?> format =
        (Class<?>) SparkMethod.SUBSTITUTE.callStatic(SparkMethod.OUTPUT_FORMAT.call(hive));
    return format != null && isHives(format.getName());
  }
}

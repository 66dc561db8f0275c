package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;

/** Tells whether dropping a table and creating it again would give the same catalog entry. */
final class TableDefinitions {
  /** Properties that a Hive metastore adds to every table. */
  private static final List<String> GENERATED =
      Arrays.asList("transient_lastDdlTime", "bucketing_version", "numFilesErasureCoded");
  /** Properties with which Hive 4 stores a managed table as an external one. */
  private static final List<String> TRANSLATED =
      Arrays.asList("TRANSLATED_TO_EXTERNAL", Catalogs.PURGE);
  /** Hive sets this option to 1 if a table lacks it. */
  private static final String SERIALIZATION = "serialization.format";

  private TableDefinitions() {}

  /** An unknown table property counts as a difference. The stored table may be null. */
  static boolean areEqual(CatalogTable stored, CatalogTable wanted, boolean tracksPartitions) {
    if (stored == null || !comparedFields(stored).equals(comparedFields(wanted))) {
      return false;
    }
    boolean isManaged = wanted.tableType().equals(CatalogTableType.MANAGED());
    Object properties = without(stored.properties(), GENERATED);
    boolean isTranslated = stored.properties().contains(TRANSLATED.get(0));
    if (isManaged && isTranslated) {
      properties = without(properties, TRANSLATED);
    }
    return isManaged == (isTranslated ? Catalogs.ownsItsFiles(stored)
            : stored.tableType().equals(CatalogTableType.MANAGED()))
        && properties.equals(wanted.properties())
        && (stored.partitionSchema().fields().length == 0
            || stored.tracksPartitionsInCatalog() == tracksPartitions);
  }

  /** Whether a partition has the location and the format that a new one would get. */
  static boolean isDefault(CatalogTablePartition partition, CatalogTable table) {
    boolean isHive = NewDefinition.isHive(table);
    Path usual = new Path(table.location());
    for (String column : table.partitionSchema().fieldNames()) {
      // Hive names a partition's directory in lower case.
      usual = new Path(usual, ExternalCatalogUtils.getPartitionPathString(
          isHive ? column.toLowerCase(Locale.ROOT) : column, partition.spec().apply(column)));
    }
    return new Path(partition.location()).equals(usual)
        && (!isHive || hiveFormat(partition.storage()).equals(hiveFormat(table.storage())));
  }

  private static List<Object> comparedFields(CatalogTable table) {
    return Arrays.asList(table.provider(), table.schema(), table.bucketSpec(), table.comment(),
        new Path(table.location()), SparkMethod.PARTITION_COLUMN_NAMES.call(table),
        NewDefinition.isHive(table) ? hiveFormat(table.storage()) : table.storage().properties(),
        // Spark 3 has no accessor for the collation.
        table.toLinkedHashMap().get("Collation"));
  }

  private static List<Object> hiveFormat(CatalogStorageFormat storage) {
    boolean isDefault = storage.properties().get(SERIALIZATION).contains("1");
    return Arrays.asList(storage.serde(), storage.inputFormat(), storage.outputFormat(),
        isDefault ? ByName.without(storage.properties(), SERIALIZATION) : storage.properties());
  }

  private static Object without(Object map, List<String> keys) {
    Object rest = map;
    for (String key : keys) {
      rest = ByName.without(rest, key);
    }
    return rest;
  }
}

package io.commitbridge.internal.rules;

import io.commitbridge.internal.engine.DroppedTables;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;

/** Tells whether dropping a table and creating it again would give the same catalog entry. */
@CallsByName({
    ".catalyst.catalog.CatalogTable provider() schema() partitionColumnNames() bucketSpec()"
        + " comment() collation()"})
final class TableDefinitions {
  private static final List<String> COMPARED_FIELDS = Arrays.asList(
      "provider", "schema", "partitionColumnNames", "bucketSpec", "comment", "collation");
  /** Properties that a Hive metastore adds to every table. */
  private static final List<String> GENERATED =
      Arrays.asList("transient_lastDdlTime", "bucketing_version", "numFilesErasureCoded");
  /** Properties with which Hive 4 stores a managed table as an external one. */
  private static final List<String> TRANSLATED =
      Arrays.asList("TRANSLATED_TO_EXTERNAL", DroppedTables.PURGE);

  private TableDefinitions() {}

  /**
   * Compares a stored table with one that would be created at the same location. An unknown table
   * property counts as a difference.
   */
  static boolean areEqual(CatalogTable stored, List<CatalogTablePartition> partitions,
      CatalogTable wanted, boolean tracksPartitions) throws ReflectiveOperationException {
    for (String field : COMPARED_FIELDS) {
      if (!ByName.call(stored, field).equals(ByName.call(wanted, field))) {
        return false;
      }
    }
    for (CatalogTablePartition partition : partitions) {
      if (!new Path(partition.location()).equals(Catalogs.defaultLocation(stored, partition))) {
        return false;
      }
    }
    boolean isManaged = wanted.tableType().equals(CatalogTableType.MANAGED());
    Object properties = without(stored.properties(), GENERATED);
    if (isManaged && stored.properties().contains(TRANSLATED.get(0))) {
      properties = without(properties, TRANSLATED);
    }
    return isManaged == DroppedTables.ownsItsFiles(stored)
        && properties.equals(wanted.properties())
        && stored.storage().properties().equals(wanted.storage().properties())
        && (stored.partitionSchema().fields().length == 0
            || stored.tracksPartitionsInCatalog() == tracksPartitions);
  }

  private static Object without(Object map, List<String> keys) throws ReflectiveOperationException {
    Object rest = map;
    for (String key : keys) {
      rest = ByName.call(rest, "removed", key);
    }
    return rest;
  }
}

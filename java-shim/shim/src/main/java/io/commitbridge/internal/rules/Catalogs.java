package io.commitbridge.internal.rules;

import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.internal.SharedState;
import scala.Option;

/** Access to Spark's catalog that works on Spark 3.5 and 4, and on Scala 2.12 and 2.13. */
@CallsByName({
    ".SparkSession sessionState() sharedState()",
    ".catalyst.catalog.CatalogTable partitionColumnNames()",
    ".catalyst.catalog.ExternalCatalog listPartitions(String,String,Option)",
    ".catalyst.catalog.ExternalCatalogUtils$ generatePartitionPath(Map,Seq,Path)"})
final class Catalogs {
  private Catalogs() {}

  /** Returns the session of the command that this thread plans or runs. */
  static SparkSession activeSession() {
    return SparkSession.getActiveSession().get();
  }

  static SessionState state(SparkSession session) throws ReflectiveOperationException {
    return (SessionState) ByName.call(session, "sessionState");
  }

  static ExternalCatalog external(SparkSession session) throws ReflectiveOperationException {
    return ((SharedState) ByName.call(session, "sharedState")).externalCatalog();
  }

  /** Lists the partitions that match a partial partition spec, or all of them if there is none. */
  static List<CatalogTablePartition> partitions(ExternalCatalog catalog, CatalogTable table,
      Option<?> spec) throws ReflectiveOperationException {
    Object listed =
        ByName.call(catalog, "listPartitions", table.database(), table.identifier().table(), spec);
    return ByName.list(listed);
  }

  /** Returns the directory that a partition has if it was added without a location. */
  static Path defaultLocation(CatalogTable table, CatalogTablePartition partition)
      throws ReflectiveOperationException {
    return (Path) ByName.callObject(ExternalCatalogUtils.class, "generatePartitionPath",
        partition.spec(), ByName.call(table, "partitionColumnNames"), new Path(table.location()));
  }
}

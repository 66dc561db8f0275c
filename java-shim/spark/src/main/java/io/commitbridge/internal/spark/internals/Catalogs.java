package io.commitbridge.internal.spark.internals;

import java.lang.reflect.Method;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;
import org.apache.spark.sql.catalyst.util.package$;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.internal.SharedState;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/** Access to Spark's catalog that works on Spark 3.5 and 4, and on Scala 2.12 and 2.13. */
public final class Catalogs {
  /** The table property with which Hive 4 deletes the files of an external table on a drop. */
  public static final String PURGE = "external.table.purge";

  private Catalogs() {}

  /** Returns the session of the command that this thread plans or runs. */
  public static SparkSession activeSession() {
    return SparkSession.getActiveSession().get();
  }

  public static SessionState state(SparkSession session) {
    return (SessionState) SparkMethod.SESSION_STATE.call(session);
  }

  /** Returns Hadoop's configuration with the session's settings, as every write gets it. */
  public static Configuration configuration(SparkSession session) {
    return (Configuration) SparkMethod.NEW_HADOOP_CONF.call(state(session));
  }

  /** Returns a key that the session has set. Spark's getOption would format and catch an error. */
  public static Optional<String> setting(SparkSession session, String key) {
    return Optional.ofNullable(session.conf().get(key, (String) null));
  }

  /** Returns the session's current definition of a table. */
  public static CatalogTable table(SparkSession session, Object name) {
    return (CatalogTable) SparkMethod.TABLE_METADATA.call(state(session).catalog(), name);
  }

  /** Whether dropping the table may delete its files. Most catalogs ignore {@link #PURGE}. */
  public static boolean ownsItsFiles(CatalogTable table) {
    return table.tableType().equals(CatalogTableType.MANAGED())
        || table.properties().get(PURGE).exists("true"::equalsIgnoreCase);
  }

  /**
   * Returns the location that Spark reads, and the one that a Hive metastore deletes. They differ
   * if a tool has changed only the latter.
   */
  public static List<URI> locations(SparkSession session, CatalogTable table) {
    List<URI> locations = new ArrayList<>(Collections.singleton(table.location()));
    Object catalog = external(session).unwrapped();
    if (catalog.getClass().getSimpleName().equals("HiveExternalCatalog")) {
      // With Hive 4, getMethods() fails for the class of Spark's Hive client.
      Option<?> raw = (Option<?>) ByName.reflect(() -> ByName.callAs(
          Class.forName("org.apache.spark.sql.hive.client.HiveClient"),
          ByName.call(catalog, "client"), "getTableOption", table.database(),
          table.identifier().table()));
      raw.foreach(it -> ((CatalogTable) it).storage().locationUri().map(locations::add));
    }
    return locations;
  }

  /**
   * Whether a change of the table gives it the size that a new table would get. Hive's own
   * metastore measures its location then. AWS Glue, which replaces Hive's client, does not.
   */
  public static boolean measuresOnAlter(SparkSession session, CatalogTable table) {
    String otherClient = "^hive\\.i?metastore\\.?client\\.factory";
    return Collections.frequency(locations(session, table), table.location()) > 1
        && configuration(session).getValByRegex(otherClient).isEmpty();
  }

  /** Whether the metastore's events must list the files that Hive has moved into a table. */
  public static boolean listsMovedFiles(Configuration conf) {
    return conf.getBoolean("hive.metastore.dml.events", false);
  }

  /** Returns a query's schema without the metadata that Spark keeps out of a new table. */
  public static StructType withoutInternalMetadata(StructType schema) {
    try {
      return (StructType) ByName.call(package$.MODULE$, "removeInternalMetadata", schema);
    } catch (UnknownSparkException e) {
      // Before 3.5, Spark stores all metadata.
      return schema;
    }
  }

  /** Raises the error with which Spark 3's Hive catalog would reject a new table's columns. */
  public static void verifyColumns(SparkSession session, CatalogTable table) {
    Object catalog = external(session).unwrapped();
    for (Method method : catalog.getClass().getDeclaredMethods()) {
      if (method.getName().equals("verifyDataSchema") && method.getParameterCount() == 3) {
        method.setAccessible(true);
        ByName.reflect(() ->
            method.invoke(catalog, table.identifier(), table.tableType(), table.dataSchema()));
      }
    }
  }

  public static ExternalCatalogWithListener external(SparkSession session) {
    return ((SharedState) SparkMethod.SHARED_STATE.call(session)).externalCatalog();
  }

  /** Lists the partitions that match a partial partition spec, or all of them if there is none. */
  public static List<CatalogTablePartition> partitions(ExternalCatalog catalog, CatalogTable table,
      Option<?> spec) {
    return SparkMethod.LIST_PARTITIONS.list(
        catalog, table.database(), table.identifier().table(), spec);
  }

  /** Returns the directory that a partition has if it was added without a location. */
  public static Path defaultLocation(CatalogTable table, CatalogTablePartition partition) {
    return (Path) SparkMethod.PARTITION_PATH.callStatic(partition.spec(),
        SparkMethod.PARTITION_COLUMN_NAMES.call(table), new Path(table.location()));
  }
}

package io.commitbridge.internal.spark.keys;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.Catalogs;
import java.net.URI;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.Product;

/**
 * Records each DROP TABLE and DROP DATABASE by name. With IF EXISTS, the first run of a program
 * often finds nothing to drop, and the catalog then reports no event. The names are turned into
 * directories only for a keyed write, so other applications make no call to the metastore for them.
 * This also records LOAD DATA OVERWRITE, in which Hive deletes without an event.
 */
public final class DropStatements {
  private static final Logger LOG = LoggerFactory.getLogger(DropStatements.class);

  private DropStatements() {}

  /** Call this for each plan that Spark is about to run. */
  public static void record(SparkSession session, LogicalPlan plan) {
    try {
      List<String> name = droppedName(plan);
      if (name != null && OwnDeletions.isOn(Catalogs.configuration(session))) {
        History.OF_DRIVER.deletions.droppedByName(name, session);
      }
      if (plan.nodeName().equals("LoadDataCommand") && (Boolean) plan.productElement(3)
          && OwnDeletions.isOn(Catalogs.configuration(session))) {
        recordLoad(session, plan);
      }
    } catch (Exception | LinkageError e) {
      // The command reports an unknown table itself.
      LOG.debug("Could not find what {} deletes: {}", plan.nodeName(), e.toString());
    }
  }

  private static void recordLoad(SparkSession session, LogicalPlan load) {
    CatalogTable table = Catalogs.table(session, load.productElement(0));
    Option<?> spec = (Option<?>) load.productElement(4);
    Stream<URI> locations = spec.isEmpty() ? Stream.of(table.location())
        : Catalogs.partitions(Catalogs.external(session), table, spec).stream()
            .map(CatalogTablePartition::location);
    locations.forEach(location -> History.OF_DRIVER.deletions.add(new Deletion(
        new Path(table.location()), new Path(location), Kind.FOUND_NOTHING, session,
        System.nanoTime())));
  }

  /** Returns a database and perhaps a table in it, or null if the plan drops neither. */
  private static List<String> droppedName(LogicalPlan plan) {
    switch (plan.nodeName()) {
      case "DropTable":
        Identifier table = ((ResolvedIdentifier) plan.productElement(0)).identifier();
        return Arrays.asList(String.join(".", table.namespace()), table.name());
      case "DropTableCommand":
        TableIdentifier name = (TableIdentifier) plan.productElement(0);
        return Arrays.asList(name.database().getOrElse(() -> "default"), name.table());
      case "DropNamespace":
        // The accessor of these parts has another type in Scala 2.13 than in 2.12.
        Object parts = ((Product) plan.productElement(0)).productElement(1);
        return Collections.singletonList(((scala.collection.Seq<?>) parts).mkString("."));
      case "DropDatabaseCommand":
        return Collections.singletonList((String) plan.productElement(0));
      default:
        return null;
    }
  }

  /** Records the directories of the dropped names that may hold the destination of a write. */
  static void locate(SparkSession session, Path destination, Configuration conf) {
    String path = (destination + "/").toLowerCase(Locale.ROOT);
    History.OF_DRIVER.deletions.locateDrops(name -> {
      boolean isTable = name.size() > 1;
      SessionCatalog catalog = Catalogs.state(session).catalog();
      // A table whose files are deleted with it has a directory with its name.
      if (isTable && !path.contains("/" + name.get(1).toLowerCase(Locale.ROOT) + "/")
          || !catalog.databaseExists(name.get(0))) {
        return null;
      }
      return Destination.qualify(new Path(isTable
          ? catalog.defaultTablePath(new TableIdentifier(name.get(1), Option.apply(name.get(0))))
          : catalog.getDatabaseMetadata(name.get(0)).locationUri()), conf);
    });
  }
}

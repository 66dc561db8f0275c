package io.commitbridge.internal.spark.keys;

import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.CommandNode;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.command.ExecutedCommandExec;
import org.apache.spark.sql.execution.command.RunnableCommand;
import org.apache.spark.sql.execution.command.TruncateTableCommand;
import org.apache.spark.sql.types.StructField;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.Tuple2;

/**
 * Runs Spark's TRUNCATE TABLE or DROP PARTITION, and records the directories that it deletes.
 * Spark's catalog reports no truncation, and dropped partitions only in its newest versions.
 */
public final class DeletingCommand {
  /** A key's receipt lists at most this many directories. For more, the table's is recorded. */
  private static final int MAX_PARTITIONS = 1_000;
  private static final Logger LOG = LoggerFactory.getLogger(DeletingCommand.class);

  private DeletingCommand() {}

  public static List<SparkPlan> plan(LogicalPlan command) {
    return CommandNode.plan(command, () -> run((RunnableCommand) command));
  }

  private static void run(RunnableCommand command) {
    SparkSession session = Catalogs.activeSession();
    Configuration conf = Catalogs.configuration(session);
    boolean isTruncation = command instanceof TruncateTableCommand;
    CatalogTable table = null;
    Set<Path> named = new LinkedHashSet<>();
    Set<Path> found = new LinkedHashSet<>();
    try {
      table = Catalogs.table(session, SparkMethod.ALTERED_TABLE.call(command));
      for (Object spec : specsOf(command)) {
        Map<String, String> values = valuesOf(table, spec);
        Path usual = defaultDirectory(table, values);
        // If the spec skips a column, that directory holds other partitions too.
        if (usual.depth() - new Path(table.location()).depth() == values.size()) {
          named.add(usual);
        }
        found.addAll(directoriesOf(session, table, values, isTruncation, conf));
      }
    } catch (Exception e) {
      // The command reports an unknown table or partition column itself.
      LOG.debug("Could not find the directories that the command deletes: {}", e.toString());
    }
    new ExecutedCommandExec(command).executeCollect();
    long nanos = System.nanoTime();
    named.addAll(found);
    for (Path directory : named) {
      Kind kind = !found.contains(directory) ? Kind.FOUND_NOTHING
          : isTruncation || Catalogs.ownsItsFiles(table) ? Kind.DELETED : Kind.LEFT_FILES;
      History.OF_DRIVER.deletions.add(
          new Deletion(new Path(table.location()), directory, kind, session, nanos));
    }
  }

  /** Returns the partition specs of the command. An empty one means the whole table. */
  private static List<Object> specsOf(Object command) {
    if (command instanceof TruncateTableCommand) {
      Option<?> spec = ((TruncateTableCommand) command).partitionSpec();
      return Collections.singletonList(spec.isEmpty() ? ByName.emptyMap() : spec.get());
    }
    return SparkMethod.DROPPED_PARTITIONS.list(command);
  }

  /** The spec may be partial, and may spell its columns in another case. */
  private static Map<String, String> valuesOf(CatalogTable table, Object spec) {
    Map<String, String> values = new HashMap<>();
    for (Tuple2<String, String> entry : ByName.<Tuple2<String, String>>list(spec)) {
      String name = entry._1();
      for (StructField column : table.partitionSchema().fields()) {
        name = column.name().equalsIgnoreCase(name) ? column.name() : name;
      }
      values.put(name, entry._2());
    }
    return values;
  }

  /** Returns the lowest directory that holds all such partitions, apart from custom locations. */
  private static Path defaultDirectory(CatalogTable table, Map<String, String> values) {
    Path directory = new Path(table.location());
    for (String column : table.partitionSchema().fieldNames()) {
      if (!values.containsKey(column)) {
        break;
      }
      directory = new Path(
          directory, ExternalCatalogUtils.getPartitionPathString(column, values.get(column)));
    }
    return directory;
  }

  /** Returns the directories of the partitions that exist, or the table's own. */
  private static List<Path> directoriesOf(SparkSession session, CatalogTable table,
      Map<String, String> values, boolean isTruncation, Configuration conf) throws IOException {
    Path usual = defaultDirectory(table, values);
    // A command may drop hundreds of partitions, and a lookup takes three calls to the metastore.
    // So a drop assumes the default directory if that exists.
    if (values.size() == table.partitionSchema().length()
        && (values.isEmpty() || !isTruncation && usual.getFileSystem(conf).exists(usual))) {
      return Collections.singletonList(usual);
    }
    List<Path> locations = new ArrayList<>();
    for (CatalogTablePartition partition : Catalogs.partitions(Catalogs.external(session), table,
        Option.apply(values.isEmpty() ? null : ByName.with(ByName.emptyMap(), values)))) {
      locations.add(new Path(partition.location()));
    }
    return values.isEmpty() && locations.size() >= MAX_PARTITIONS
        ? Collections.singletonList(usual) : locations;
  }
}

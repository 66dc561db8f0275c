package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Metastore;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.HiveInsert.Kind;
import io.commitbridge.internal.spark.statement.HiveInsert.Mode;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.PlanLater;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.command.DataWritingCommand;
import org.apache.spark.sql.execution.command.DataWritingCommandExec;
import org.apache.spark.sql.execution.datasources.V1WriteCommand;

/**
 * Decides whether the daemon commits an insert into a Hive table. Spark's own command runs in both
 * cases. If the daemon commits, the files go straight to the table, and Hive loads an empty staging
 * directory. Hive then moves nothing but still updates the catalog. See
 * docs/design/spark.md#hive-inserts.
 */
public final class HiveInsertStrategy {
  private final SparkSession session;

  public HiveInsertStrategy(SparkSession session) {
    this.session = session;
  }

  /** An empty result leaves the planning to Spark. */
  public List<SparkPlan> planInsert(LogicalPlan command) throws IOException {
    // The commit deletes the old files. If Hive overwrote too, it would delete the new ones. So
    // this copy must exist before the insert is marked as bridged.
    DataWritingCommand append =
        (DataWritingCommand) SparkMethod.COPY_WITH_OVERWRITE.copy(command, false);
    if ((Boolean) SparkMethod.INSERT_OVERWRITES.call(append)) {
      throw new NoSuchFieldError("overwrite");
    }
    SparkPlan bridged = new DataWritingCommandExec(append, new PlanLater(append.query()));
    Object staging = SparkMethod.INSERT_STAGING.call(command);
    Configuration conf = (Configuration) SparkMethod.STAGING_CONF.call(staging);
    HiveInsert insert = new HiveInsert(conf);
    // Adaptive query execution plans a command again while it runs. The first decision stands.
    if (!insert.isBridged() && insert.stockReason() == null) {
      decide(command, (Path) SparkMethod.STAGING_PATH.call(staging), conf);
    }
    return insert.isBridged() ? Collections.singletonList(bridged) : Collections.emptyList();
  }

  private void decide(LogicalPlan command, Path staging, Configuration conf) throws IOException {
    CatalogTable table = (CatalogTable) SparkMethod.INSERT_TABLE.call(command);
    if (!Destination.isBridged(new Path(table.location()), conf)) {
      return;
    }
    HiveInsert insert = new HiveInsert(conf);
    String reason = Catalogs.listsMovedFiles(conf)
        ? "hive.metastore.dml.events is true, and its events must list the moved files"
        : unsupportedTable(table);
    if (reason != null) {
      insert.leaveToHive(reason);
      return;
    }
    HiveTable hive = new HiveTable(Catalogs.external(session), table, conf);
    String name = hive.nameOf(((V1WriteCommand) command).staticPartitions());
    Kind kind = !hive.isPartitioned() ? Kind.UNPARTITIONED
        : hive.isOnePartition(name) ? Kind.STATIC : Kind.DYNAMIC;
    Mode mode = !(Boolean) SparkMethod.INSERT_OVERWRITES.call(command) ? Mode.APPEND
        : (Boolean) SparkMethod.INSERT_IF_NOT_EXISTS.call(command)
            ? Mode.OVERWRITE_IF_NOT_EXISTS : Mode.OVERWRITE;
    boolean isEmptied = conf.getBoolean(ReplacedPaths.DESTINATION, false);
    // Hive replaces the files in a new partition's directory, such as those of a dropped table.
    if (kind == Kind.DYNAMIC && table.tableType().equals(CatalogTableType.EXTERNAL())
        && (hive.isNew() || new RunningStatement(session).overwritesTable())) {
      mode = Mode.OVERWRITE;
    }
    Map<String, Path> existing =
        hive.locations(kind == Kind.STATIC ? Collections.singleton(name) : Collections.emptySet());
    Path directory = existing.getOrDefault(name, hive.defaultLocation(name));
    if (mode == Mode.OVERWRITE_IF_NOT_EXISTS && !existing.isEmpty()) {
      // This job will be aborted. In the partition itself, it would remove the success marker.
      directory = new Path(directory, "_discarded");
    }
    if (!existing.isEmpty() && !existing.get(name).equals(hive.defaultLocation(name))) {
      reason = hive.unsupportedLocation(name, existing.get(name), staging);
    }
    // The commit would keep the emptied directory, and Hive's readers fail on a directory.
    if (kind == Kind.UNPARTITIONED && mode != Mode.APPEND && hive.hasSubdirectory(directory)) {
      reason = "the table's directory " + directory + " has subdirectories, which Hive deletes";
    }
    if (reason == null) {
      insert.bridge(table, name, kind, mode, directory);
      // Hive moves a success marker only if the staging directory becomes a whole partition. In
      // other cases it keeps an old marker, which a commit removes and must then write again.
      if (kind != Kind.STATIC || mode == Mode.APPEND && !existing.isEmpty()) {
        Path marker = new Path(directory, FileOutputCommitter.SUCCEEDED_FILE_NAME);
        conf.setBoolean(FileOutputCommitter.SUCCESSFUL_JOB_OUTPUT_DIR_MARKER,
            !isEmptied && marker.getFileSystem(conf).exists(marker));
      }
    } else {
      insert.leaveToHive(reason);
    }
  }

  /** Returns why the daemon may commit no insert into the table, or null. */
  public String unsupportedTable(CatalogTable table) {
    if (!HiveFormats.isHives(table)) {
      return "the table's output format is not one of Hive's own";
    }
    if (table.properties().get("transactional").exists("true"::equalsIgnoreCase)) {
      return "the table is transactional";
    }
    // An accelerator may run the command with a writer and a configuration of its own. The insert
    // would then reach Hive as an append, without a commit that deletes the old files.
    if (!SparkMethod.COLUMNAR_RULES.list(Catalogs.state(session)).isEmpty()) {
      return "a session extension with columnar rules may replace Spark's insert command";
    }
    try {
      new Metastore(Catalogs.external(session), table);
    } catch (UnknownSparkException e) {
      return "this metastore client is not supported (" + e + ")";
    }
    return null;
  }
}

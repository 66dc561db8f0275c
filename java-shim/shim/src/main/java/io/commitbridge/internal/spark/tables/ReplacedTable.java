package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.catalyst.util.package$;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.command.CreateDataSourceTableAsSelectCommand;
import org.apache.spark.sql.execution.command.DropTableCommand;
import org.apache.spark.sql.execution.command.ExecutedCommandExec;
import org.apache.spark.sql.execution.command.RepairTableCommand;
import org.apache.spark.sql.execution.command.RunnableCommand;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.execution.datasources.DataSource;
import org.apache.spark.sql.execution.datasources.FileFormat;
import org.apache.spark.sql.execution.datasources.v2.FileDataSourceV2;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.types.StructType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.collection.Iterator;

/**
 * A table that {@code saveAsTable} overwrites. Stock Spark drops the table, writes, and creates it
 * again, so a failed write loses the table. Here the write comes first. If the table's definition
 * does not change, the table is never dropped. Otherwise it is dropped after the last task and
 * before the commit, when the drop cannot delete any new file. See docs/decisions/0019.
 */
public final class ReplacedTable {
  /** The write option that names the table to drop, as {@code database.table}. */
  public static final String DROP_BEFORE_COMMIT = "commitbridge.internal.drop-before-commit";
  /** The write option which says that the old table still exists while the tasks run. */
  public static final String KEEPS_TABLE = "commitbridge.internal.keeps-table";
  private static final String OVERWRITE_MODE = "partitionOverwriteMode";
  private static final String PURGE_UPLOADS = "directory.operations.purge.uploads";
  private static final String REPAIR = "MSCK REPAIR TABLE";
  private static final ThreadLocal<ReplacedTable> CURRENT = new ThreadLocal<>();
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedTable.class);

  private final RunnableCommand command;
  private final SparkSession session;
  private final SessionState state;
  private final SessionCatalog catalog;
  private final CatalogTable wanted;
  private final TableIdentifier name;
  private final URI location;
  private final Configuration conf;
  /** Null until {@link #replace} has read it. */
  private CatalogTable old;

  /** Reads Spark's {@code SaveAsV1TableCommand}. */
  ReplacedTable(SparkSession session, RunnableCommand command) {
    this.command = command;
    this.session = session;
    state = Catalogs.state(session);
    catalog = state.catalog();
    CatalogTable given = (CatalogTable) SparkMethod.SAVED_TABLE.call(command);
    name = catalog.qualifyIdentifier(given.identifier());
    wanted = SparkMethod.TABLE_IDENTIFIER.copy(given, name);
    location = given.storage().locationUri().getOrElse(() -> catalog.defaultTablePath(name));
    conf = state.newHadoopConfWithOptions(given.storage().properties());
  }

  /** Whether the table exists, and the write's own options leave it to this rule. */
  boolean isBridged() {
    return Destination.isBridged(new Path(location), conf)
        && SparkRule.SAVE_AS_TABLE.obstacle(conf) == null
        && catalog.tableExists(name);
  }

  /** Drops the table that a write's configuration names in {@link #DROP_BEFORE_COMMIT}. */
  public static void dropBeforeCommit(Configuration write) {
    String[] name = write.get(DROP_BEFORE_COMMIT).split("\\.", 2);
    // The command also uncaches the table's queries. Spark would plan them again after the commit,
    // and that fails the write if they list the partitions of the dropped table.
    run(new DropTableCommand(
        TableIdentifier.apply(name[1], Option.apply(name[0])), true, false, false));
  }

  void replace() {
    old = Catalogs.table(session, name);
    String reason = unsupported();
    if (reason != null) {
      leaveToSpark(reason);
      return;
    }
    // Spark's analyzer validates the definition and moves the partition columns to the end.
    Option<LogicalPlan> query = Option.apply((LogicalPlan) SparkMethod.SAVED_QUERY.call(command));
    QueryExecution execution = state.executePlan(
        new CreateTable(wanted, SaveMode.Overwrite, query), CommandExecutionMode.ALL());
    LogicalPlan plan = execution.analyzed();
    if (!(plan instanceof CreateDataSourceTableAsSelectCommand)) {
      leaveToSpark("a session extension creates the table with " + plan.nodeName());
    } else if (Catalogs.ownsItsFiles(old) && dropDiscardsUploads()
        && !isUnchanged((CreateDataSourceTableAsSelectCommand) plan)) {
      leaveToSpark("its definition changes, and deleting its directory would discard the uploads");
    } else {
      // Spark passes the command to other extensions' rules and listeners, then calls overwrite().
      CURRENT.set(this);
      try {
        execution.assertCommandExecuted();
      } finally {
        CURRENT.remove();
      }
      catalog.refreshTable(name);
    }
  }

  /** Returns the table that this thread is replacing, or null. */
  static ReplacedTable current() {
    return CURRENT.get();
  }

  /** Runs in place of the command, which the optimizer's rules may have changed. */
  void overwrite(CreateDataSourceTableAsSelectCommand create) {
    if (isUnchanged(create)) {
      overwriteInPlace(create);
    } else {
      recreate(create);
    }
    SparkMethod.UPDATE_STATS.callStatic(session, definitionOf(create));
  }

  private boolean isUnchanged(CreateDataSourceTableAsSelectCommand create) {
    return TableDefinitions.areEqual(
        old, partitionsOf(old), definitionOf(create), tracksPartitions(create));
  }

  private CatalogTable definitionOf(CreateDataSourceTableAsSelectCommand create) {
    return withSchema(create.table(), create.query().schema().asNullable());
  }

  private boolean tracksPartitions(CreateDataSourceTableAsSelectCommand create) {
    return !SparkMethod.PARTITION_COLUMN_NAMES.list(create.table()).isEmpty()
        && state.conf().manageFilesourcePartitions();
  }

  /** As in Spark's own command, this passes through the optimizer but reaches no listener. */
  private void addPartitions() {
    state.executePlan(new RepairTableCommand(name, true, false, REPAIR),
        CommandExecutionMode.SKIP()).toRdd();
  }

  private List<CatalogTablePartition> partitionsOf(CatalogTable table) {
    return table.tracksPartitionsInCatalog() && table.partitionSchema().fields().length > 0
        ? Catalogs.partitions(Catalogs.external(session), table, Option.empty())
        : new ArrayList<>();
  }

  /** Returns why the overwrite is left to Spark, or null. */
  private String unsupported() {
    String provider = wanted.provider().get();
    Class<?> source = provider.equalsIgnoreCase("hive")
        ? Object.class : DataSource.lookupDataSource(provider, state.conf());
    if (!FileFormat.class.isAssignableFrom(source)
        && !FileDataSourceV2.class.isAssignableFrom(source)) {
      return "the format " + provider + " is not one of Spark's file sources";
    }
    if (!old.storage().locationUri().exists(uri -> new Path(uri).equals(new Path(location)))) {
      return "the new table has another location";
    }
    if (wanted.tableType().equals(CatalogTableType.MANAGED()) && !Catalogs.ownsItsFiles(old)) {
      return "a managed table replaces an external one";
    }
    return null;
  }

  /** Azure keeps an upload's blocks under the file's final name, and S3A can be told to abort. */
  private boolean dropDiscardsUploads() {
    String scheme = Destination.scheme(new Path(location), conf);
    return scheme.startsWith("abfs") || scheme.startsWith("wasb")
        || conf.getBoolean("fs.s3a.bucket." + location.getAuthority() + "." + PURGE_UPLOADS,
            conf.getBoolean("fs.s3a." + PURGE_UPLOADS, false));
  }

  private void leaveToSpark(String reason) {
    if (KeepNewFiles.isSet(conf)) {
      throw Undeclared.raise(KeepNewFiles.refusal(name.unquotedString(),
          "saveAsTable would drop the table first: " + reason + ". Use insertInto"));
    }
    LOG.warn("saveAsTable drops the table {} before it writes, because {}. If the write fails, the"
        + " table is gone. INSERT OVERWRITE and insertInto keep it until the new rows are"
        + " published", name.unquotedString(), reason);
    CachedQueries.uncacheBeforeDrop(session, old);
    run(command);
  }

  private void overwriteInPlace(CreateDataSourceTableAsSelectCommand create) {
    Map<String, String> options = new HashMap<>();
    if (Catalogs.ownsItsFiles(old)) {
      // Stock Spark's drop deletes every partition, even in dynamic overwrite mode.
      options.put(OVERWRITE_MODE, "static");
      // Spark ignores the case of option names, and would pick any one of two spellings.
      for (Iterator<String> it = wanted.storage().properties().keysIterator(); it.hasNext(); ) {
        String key = it.next();
        if (key.equalsIgnoreCase(OVERWRITE_MODE)) {
          options.put(key, "static");
        }
      }
    }
    write(create, options);
    if (tracksPartitions(create)) {
      run(new RepairTableCommand(name, false, true, REPAIR));
      addPartitions();
      // The metastore computes a partition's size again if the old figures are removed.
      List<Object> partitions = new ArrayList<>();
      for (Object partition : partitionsOf(old)) {
        partitions.add(SparkMethod.PARTITION_STATS.copy(
            SparkMethod.PARTITION_PARAMETERS.copy(partition, ByName.emptyMap()), Option.empty()));
      }
      if (!partitions.isEmpty()) {
        SparkMethod.ALTER_PARTITIONS.call(catalog, name, ByName.seq(partitions));
      }
    }
    catalog.alterTableStats(name, Option.empty());
  }

  private void recreate(CreateDataSourceTableAsSelectCommand create) {
    Map<String, String> options = new HashMap<>();
    options.put(DROP_BEFORE_COMMIT, name.database().get() + "." + name.table());
    CatalogTable table = withSchema(create.table(), write(create, options));
    // The directory has the new files by now, so it must not be checked for being empty.
    catalog.createTable(SparkMethod.TABLE_STORAGE.copy(table,
        SparkMethod.STORAGE_LOCATION.copy(table.storage(), Option.apply(location))), false, false);
    if (tracksPartitions(create)) {
      addPartitions();
    }
  }

  /** Overwrites the table's directory without touching the catalog, and returns the schema. */
  private StructType write(
      CreateDataSourceTableAsSelectCommand create, Map<String, String> options) {
    CatalogTable table = create.table();
    options.put(KEEPS_TABLE, "true");
    options.put("path", new Path(location).toString());
    Object source = SparkMethod.NEW_DATA_SOURCE.callStatic(session, table.provider().get(),
        ByName.seq(new ArrayList<>()), Option.empty(),
        SparkMethod.PARTITION_COLUMN_NAMES.call(table), table.bucketSpec(),
        ByName.with(table.storage().properties(), options));
    return ((BaseRelation) SparkMethod.WRITE_AND_READ.call(source, SaveMode.Overwrite,
        create.query(), SparkMethod.CREATED_COLUMNS.call(create))).schema();
  }

  /** Returns the table with a query's schema, in the form in which Spark stores it. */
  private CatalogTable withSchema(CatalogTable table, StructType schema) {
    StructType visible =
        (StructType) SparkMethod.REMOVE_INTERNAL_METADATA.call(package$.MODULE$, schema);
    return SparkMethod.TABLE_SCHEMA.copy(
        table, CharVarcharUtils.getRawSchema(visible, state.conf()));
  }

  private static void run(RunnableCommand command) {
    new ExecutedCommandExec(command).executeCollect();
  }
}

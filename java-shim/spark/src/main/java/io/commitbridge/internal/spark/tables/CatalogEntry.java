package io.commitbridge.internal.spark.tables;

import com.google.common.collect.ImmutableMap;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.command.DropTableCommand;
import org.apache.spark.sql.execution.command.ExecutedCommandExec;
import org.apache.spark.sql.execution.command.RepairTableCommand;
import org.apache.spark.sql.internal.SessionState;
import org.slf4j.LoggerFactory;
import scala.Option;

/** Gives a table its new definition and partitions, after its new files are committed. */
public final class CatalogEntry {
  private static final String REPAIR = "MSCK REPAIR TABLE";
  private static final ThreadLocal<Boolean> IS_DROPPING = ThreadLocal.withInitial(() -> false);

  private final SparkSession session;
  private final SessionState state;
  private final SessionCatalog catalog;
  private final CatalogTable wanted;
  private final TableIdentifier name;
  private final boolean tracksPartitions;

  CatalogEntry(SparkSession session, CatalogTable wanted) {
    this.session = session;
    this.wanted = wanted;
    state = Catalogs.state(session);
    catalog = state.catalog();
    name = wanted.identifier();
    tracksPartitions = wanted.partitionSchema().fields().length > 0
        && (NewDefinition.isHive(wanted) || state.conf().manageFilesourcePartitions());
  }

  /** Whether this thread is dropping an entry whose directory has the new table's files. */
  public static boolean isDroppingOnlyTheEntry() {
    return IS_DROPPING.get();
  }

  /** Reads the catalog on each call, because another job may replace the table during a write. */
  boolean isUnchanged() {
    CatalogTable stored = stored();
    return stored != null
        && TableDefinitions.areEqual(stored, partitionsOf(stored), wanted, tracksPartitions);
  }

  void replaceFileSourceTable() {
    replace(() -> new ExecutedCommandExec(new RepairTableCommand(name, false, true, REPAIR))
        .executeCollect());
    if (tracksPartitions) {
      // As in Spark's own command, this passes through the optimizer but reaches no listener.
      state.executePlan(new RepairTableCommand(name, true, false, REPAIR),
          CommandExecutionMode.SKIP()).toRdd();
    }
  }

  /** The insert adds the written partitions itself. */
  void replaceHiveTable(Collection<Path> written) {
    Set<Place> places = written.stream().map(Place::of).collect(Collectors.toSet());
    replace(() -> dropPartitions(place -> !places.contains(place), true));
  }

  private void replace(Runnable dropStalePartitions) {
    if (!isUnchanged()) {
      recreate();
      return;
    }
    if (tracksPartitions) {
      dropStalePartitions.run();
      // The metastore computes a partition's size again if the old figures are removed.
      List<Object> partitions = new ArrayList<>();
      for (Object partition : partitionsOf(stored())) {
        partitions.add(SparkMethod.COPY_WITH_STATS.copy(
            SparkMethod.COPY_WITH_PARAMETERS.copy(partition, ByName.emptyMap()), Option.empty()));
      }
      if (!partitions.isEmpty()) {
        SparkMethod.ALTER_PARTITIONS.call(catalog, name, ByName.seq(partitions));
      }
    }
    if (!NewDefinition.isHive(wanted) || stored().stats().isDefined()) {
      catalog.alterTableStats(name, Option.empty());
    }
  }

  private void recreate() {
    try {
      drop();
      // The directory has the new files by now, so it must not be checked for being empty.
      catalog.createTable(NewDefinition.isHive(wanted) ? withoutSize() : wanted, false, false);
    } catch (Exception e) {
      // The program gets the catalog's own exception, as it would in stock Spark.
      LoggerFactory.getLogger(CatalogEntry.class).error("saveAsTable has committed the new files in"
          + " {}, but could not replace the table {} in the catalog. To start again, drop the table"
          + " if it exists, and delete that directory", wanted.location(), name.unquotedString());
      throw e;
    }
  }

  /** Stock Spark creates a Hive table while it is empty, and only Hive's load records a size. */
  private CatalogTable withoutSize() {
    return tracksPartitions ? wanted : SparkMethod.COPY_WITH_PROPERTIES.copy(wanted,
        ByName.with(wanted.properties(), ImmutableMap.of("numFiles", "0", "totalSize", "0")));
  }

  /** Drops the old table with the files that it owns, except in the new table's directory. */
  private void drop() {
    CatalogTable old = stored();
    if (old == null) {
      return;
    }
    // One bucket may have two schemes.
    Place directory = Place.of(new Path(wanted.location())).withoutScheme();
    Predicate<Place> hasNewFiles = place -> place.withoutScheme().overlaps(directory);
    boolean sharesDirectory = hasNewFiles.test(Place.of(new Path(old.location())));
    if (Catalogs.ownsItsFiles(old) && sharesDirectory) {
      dropPartitions(hasNewFiles.negate(), false);
      makeExternal();
    } else if (Catalogs.ownsItsFiles(old)) {
      dropPartitions(hasNewFiles, true);
    }
    IS_DROPPING.set(sharesDirectory);
    try {
      // The command also uncaches the old table's queries.
      new ExecutedCommandExec(new DropTableCommand(name, true, false, false)).executeCollect();
    } finally {
      IS_DROPPING.remove();
    }
  }

  private void makeExternal() {
    CatalogTable old = stored();
    catalog.alterTable(SparkMethod.COPY_WITH_PROPERTIES.copy(
        SparkMethod.COPY_WITH_TYPE.copy(old, CatalogTableType.EXTERNAL()),
        ByName.without(old.properties(), Catalogs.PURGE)));
    if (Catalogs.ownsItsFiles(stored())) {
      throw new IllegalStateException("saveAsTable did not drop " + name.unquotedString()
          + ", because the catalog did not make that table external. A drop would delete the new"
          + " files. With this catalog, drop the table before a write that changes its definition");
    }
  }

  private void dropPartitions(Predicate<Place> isDropped, boolean keepsFiles) {
    List<Object> specs = new ArrayList<>();
    for (CatalogTablePartition partition : partitionsOf(stored())) {
      if (isDropped.test(Place.of(new Path(partition.location())))) {
        specs.add(partition.spec());
      }
    }
    if (!specs.isEmpty()) {
      SparkMethod.DROP_PARTITIONS.call(catalog, name, ByName.seq(specs), true, false, keepsFiles);
    }
  }

  /** Returns null if another job has dropped the table. */
  private CatalogTable stored() {
    return catalog.tableExists(name)
        ? (CatalogTable) SparkMethod.RAW_TABLE_METADATA.call(catalog, name) : null;
  }

  private List<CatalogTablePartition> partitionsOf(CatalogTable table) {
    return table.tracksPartitionsInCatalog() && table.partitionSchema().fields().length > 0
        ? Catalogs.partitions(Catalogs.external(session), table, Option.empty())
        : new ArrayList<>();
  }
}

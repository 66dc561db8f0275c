package io.commitbridge.internal.spark.tables;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.committer.Rerun;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.statement.PendingTable;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.command.DropTableCommand;
import org.apache.spark.sql.execution.command.ExecutedCommandExec;
import org.apache.spark.sql.execution.command.RepairTableCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Takes a table's entry in the catalog through an overwriting {@code saveAsTable}. The entry stays
 * if the commit alone turns the old rows into the new ones. Otherwise the steps have stock Spark's
 * order, and only the tasks come first. See docs/design/spark.md#overwriting-a-table.
 */
final class CatalogEntry extends PendingTable {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogEntry.class);

  /** Between DROPPED and the end of the statement, a failure loses the old table. */
  private enum Stage { OLD, KEPT, DROPPED, CREATED }

  private final SparkSession session;
  private final SessionCatalog catalog;
  private final NewDefinition wanted;
  private final TableIdentifier name;
  private final boolean isHive;
  private final boolean isLoadedByHive;
  private final Partitions partitions;
  private final TableDirectory directory;
  private volatile Stage stage = Stage.OLD;
  private volatile List<String> written = Collections.emptyList();
  /** Whether a new Hive table must wait for the commit to get its partitions. */
  private volatile boolean lacksPartitions;

  /** @param table the new table as Spark's own command would store it */
  CatalogEntry(SparkSession session, NewDefinition wanted, CatalogTable table, LogicalPlan query) {
    super(table);
    this.session = session;
    this.wanted = wanted;
    catalog = Catalogs.state(session).catalog();
    name = table.identifier();
    isHive = NewDefinition.isHive(table);
    isLoadedByHive = isHive && Catalogs.listsMovedFiles(Catalogs.configuration(session));
    partitions = new Partitions(session, table, wanted.conf);
    directory = new TableDirectory(session, wanted, query);
  }

  void beforeTasks() throws IOException {
    CatalogTable old = stored();
    directory.refuseOtherFiles(old);
    Catalogs.verifyColumns(session, table);
    boolean isChanged = !isUnchanged(old);
    if (isChanged) {
      refuseKeepNewFiles();
    }
    String harm = isChanged || partitions.areTracked ? directory.harmOfDrop(old) : null;
    // Writing a partition that has files but no entry would call for a drop after the tasks.
    if (harm != null && (isChanged || !partitions.coverAllFiles())) {
      dropBeforeTasks(harm);
    }
  }

  @Override
  public void dropBeforeTasks(String reason) throws IOException {
    if (stage == Stage.OLD) {
      directory.refuseDropOfInput(stored(), reason);
      wanted.beforeEarlyDrop(reason, !isLoadedByHive);
      drop();
    }
  }

  @Override
  public void beforeCommit(Rerun.CommitCheck check) throws IOException {
    // Only the daemon knows the written partitions under the committer classes.
    written = partitions.areTracked ? check.run() : written;
    if (stage == Stage.OLD) {
      // Another session may have replaced or dropped the table while the tasks ran.
      CatalogTable old = stored();
      if (isUnchanged(old) && partitions.canStay(written)) {
        keep();
      } else {
        refuseDrop(old);
        if (!partitions.areTracked) {
          check.run();
        }
        drop();
      }
    }
    // Until the commit, the new columns would read the old files of an external table.
    lacksPartitions = stage == Stage.CREATED && !isLoadedByHive && partitions.haveFiles(written);
    if (stage != Stage.DROPPED && !isLoadedByHive && !lacksPartitions) {
      // They have no files yet. If they came after the commit, a failure would hide their rows.
      partitions.add(written);
    }
  }

  @Override
  public boolean hasDroppedOldTable() {
    return stage == Stage.DROPPED || stage == Stage.CREATED;
  }

  /** Call this if the write has succeeded. */
  void afterWrite() throws IOException {
    if (stage == Stage.DROPPED) {
      create();
      if (partitions.areTracked) {
        planRepair().toRdd();
      }
    } else if (stage == Stage.CREATED) {
      if (lacksPartitions) {
        partitions.add(written);
        lacksPartitions = false;
      } else if (!isLoadedByHive) {
        resetStatistics(null);
      }
    } else {
      CatalogTable kept = stored();
      if (!TableDefinitions.areEqual(kept, table, partitions.areTracked)) {
        throw new CommitbridgeException("CONCURRENT_OPERATION", "saveAsTable has written its files"
            + " to " + table.location() + ", but the table " + name.unquotedString() + " does not"
            + " have their definition. Another session has probably replaced or dropped it at the"
            + " same time. Run the write again");
      }
      partitions.matchDirectories(written);
      resetStatistics(kept);
    }
  }

  /** Drops a new Hive table that lacks its rows, as Spark's own command does. */
  void afterFailure(Exception failure) {
    boolean hasRows = outcome == Outcome.PUBLISHED && !isLoadedByHive && !lacksPartitions;
    // With another job's files, the table of this name is probably that job's too.
    if (stage != Stage.CREATED || hasRows || outcome == Outcome.FOUND_OTHER_FILES) {
      return;
    }
    try {
      catalog.dropTable(name, true, false);
    } catch (Exception e) {
      failure.addSuppressed(e);
    }
  }

  private boolean isUnchanged(CatalogTable old) {
    return !isLoadedByHive && TableDefinitions.areEqual(old, table, partitions.areTracked)
        && partitions.areDefault(old);
  }

  private void keep() {
    if (partitions.areTracked && !isHive) {
      // Access control must see stock's command. It is not run, because it alters the table.
      planRepair().optimizedPlan();
    }
    stage = Stage.KEPT;
  }

  private void refuseDrop(CatalogTable old) throws IOException {
    refuseKeepNewFiles();
    directory.refuseOtherFiles(old);
    String harm = directory.harmOfDrop(old);
    if (harm != null) {
      throw new CommitbridgeException("CONCURRENT_OPERATION", "saveAsTable changed nothing,"
          + " because it would now have to drop " + name.unquotedString() + ", and " + harm
          + ". Drop the table, and run the write again");
    }
  }

  private void refuseKeepNewFiles() throws IOException {
    if (KeepNewFiles.isSet(wanted.conf)) {
      throw KeepNewFiles.refusal(
          name.unquotedString(), "saveAsTable changes the table's definition. Use insertInto");
    }
  }

  private void drop() throws IOException {
    // The command also uncaches the old table's queries, which the write could not refresh.
    new ExecutedCommandExec(new DropTableCommand(name, true, false, false)).executeCollect();
    stage = Stage.DROPPED;
    directory.refuseOtherFiles(null);
    if (isHive) {
      // Spark creates a Hive table before its files, so that a rerun can drop them.
      create();
      stage = Stage.CREATED;
    }
  }

  private void create() {
    catalog.createTable(table, false, false);
  }

  /** As in Spark's own command, this passes through the optimizer but reaches no listener. */
  private QueryExecution planRepair() {
    LogicalPlan repair = new RepairTableCommand(name, true, false, "MSCK REPAIR TABLE");
    return Catalogs.state(session).executePlan(repair, CommandExecutionMode.SKIP());
  }

  /** Stock Spark needs no right to alter a table, so a failure must not fail the statement. */
  private void resetStatistics(CatalogTable kept) {
    try {
      if (kept != null && (kept.stats().isDefined()
          || !isHive && !partitions.areTracked && Catalogs.measuresOnAlter(session, kept))) {
        catalog.alterTableStats(name, Option.empty());
      }
      partitions.resetStatistics();
    } catch (Exception e) {
      LOG.warn("saveAsTable has replaced the rows of {}, but could not remove the statistics of the"
          + " old rows. Run ANALYZE TABLE: {}", name.unquotedString(), e.toString());
    }
  }

  /** Returns null if another session has dropped the table. */
  private CatalogTable stored() {
    return catalog.tableExists(name)
        ? (CatalogTable) SparkMethod.RAW_TABLE_METADATA.call(catalog, name) : null;
  }
}

package io.commitbridge.internal.spark;

import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.hive.HiveInsertStrategy;
import io.commitbridge.internal.spark.hive.NewHiveTable;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.CommandNode;
import io.commitbridge.internal.spark.internals.SparkCommand;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.modes.CommitterOverwrites;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.tables.HeldDrops;
import io.commitbridge.internal.spark.tables.NewDefinition;
import io.commitbridge.internal.spark.tables.ReplacedTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.execution.datasources.DataSource;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.runtime.BoxedUnit;

/**
 * Plans an overwriting {@code saveAsTable}. Spark drops the table and then runs a command that
 * creates it. The jar skips that drop, and runs a {@link ReplacedTable} in place of the command.
 */
public final class SaveAsTable {
  private static final String LOSES_TABLE =
      "saveAsTable drops a table before it writes, so a failed write loses it";

  private final SparkSession session;

  public SaveAsTable(SparkSession session) {
    this.session = session;
  }

  /** Call this before the session's first statement runs. */
  public void holdDrops() {
    try {
      if (!SparkCommand.SAVE_AS_TABLE.exists() && SparkRule.TABLE_DROPS.isSupported()) {
        HeldDrops.install(session, this::isBound);
      }
    } catch (UnknownSparkException e) {
      LoggerFactory.getLogger(SaveAsTable.class).warn(
          "{}, because Commitbridge does not know this version of Spark: {}", LOSES_TABLE,
          e.toString());
    }
  }

  /** Whether a table exists, and the session's writes go through Commitbridge. */
  private boolean isBound(TableIdentifier name) {
    Configuration conf = Catalogs.configuration(session);
    if (!Catalogs.state(session).catalog().tableExists(name)) {
      return false;
    }
    CatalogTable old = Catalogs.table(session, name);
    return old.storage().locationUri().isDefined()
        && (GuardedRules.isProtocolOurs(conf) || usesCommitterClasses(conf, old))
        && SparkRule.TABLE_DROPS.applies(conf, LOSES_TABLE);
  }

  private boolean isPlain(TableIdentifier name) {
    return NewDefinition.isPlain(session, Catalogs.table(session, name));
  }

  private boolean usesCommitterClasses(Configuration conf, CatalogTable table) {
    Path location = new Path(table.location());
    return SparkRule.COMMITTER_OVERWRITES.obstacle(conf) == null
        && (CommitterOverwrites.isCommitted(session, conf, location, true)
            || CommitterOverwrites.isCommitted(session, conf, location, false));
  }

  /** An empty result leaves the planning to Spark. */
  List<SparkPlan> plan(LogicalPlan command) throws IOException {
    CatalogTable table = createdTable(command);
    if (table == null || !isBound(table.identifier())) {
      return Collections.emptyList();
    }
    if (SparkCommand.SAVE_AS_TABLE.is(command)) {
      return planWithoutDrop(command, table);
    }
    boolean wasHeld = HeldDrops.take(table.identifier());
    // Since Spark 4.1 no drop is held, and planWithoutDrop has already seen this write.
    if (!wasHeld && !SparkCommand.SAVE_AS_TABLE.exists()) {
      return Collections.emptyList();
    }
    if (canReplace(command, table, wasHeld)) {
      return CommandNode.plan(command, () -> replace(command));
    }
    if (wasHeld) {
      Catalogs.state(session).catalog().dropTable(table.identifier(), true, false);
    }
    return Collections.emptyList();
  }

  /** Since Spark 4.1, one command drops the table and then submits the command that creates it. */
  private List<SparkPlan> planWithoutDrop(LogicalPlan command, CatalogTable table)
      throws IOException {
    if (!NewDefinition.isPlain(session, table)) {
      return Collections.emptyList();
    }
    CatalogTable named = SparkMethod.COPY_WITH_NAME.copy(
        table, Catalogs.table(session, table.identifier()).identifier());
    if (readsTable(queryOf(command), named.identifier())) {
      // Spark's own command refuses this before its drop.
      return Collections.emptyList();
    }
    QueryExecution create = Catalogs.state(session).executePlan(
        new CreateTable(named, SaveMode.Overwrite, Option.apply(queryOf(command))),
        CommandExecutionMode.ALL());
    CatalogTable analyzed = createdTable(create.analyzed());
    return canReplace(create.analyzed(), analyzed == null ? named : analyzed, true)
        ? CommandNode.plan(command, create::assertCommandExecuted) : Collections.emptyList();
  }

  private boolean readsTable(LogicalPlan query, TableIdentifier name) {
    List<Object> sources = sourcesOf(query);
    return !sources.isEmpty() && !Collections.disjoint(
        sources, sourcesOf(session.table(name.quotedString()).queryExecution().analyzed()));
  }

  /** Returns what Spark compares to find that a query reads a table. It skips subqueries. */
  private static List<Object> sourcesOf(LogicalPlan plan) {
    List<Object> sources = new ArrayList<>();
    plan.foreach(node -> {
      if (node instanceof LogicalRelation) {
        sources.add(((LogicalRelation) node).relation());
      } else if (node instanceof HiveTableRelation) {
        sources.add(((HiveTableRelation) node).tableMeta().identifier());
      }
      return BoxedUnit.UNIT;
    });
    return sources;
  }

  /** A custom format may choose a committer of its own, which would not drop the old table. */
  private boolean isCommitted(NewDefinition wanted) {
    if (GuardedRules.isProtocolOurs(Catalogs.configuration(session))) {
      return true;
    }
    String format = DataSource.lookupDataSource(
        wanted.table.provider().get(), Catalogs.state(session).conf()).getName();
    return format.startsWith("org.apache.spark.sql.") && CommitterOverwrites.isCommitted(
        session, wanted.conf, wanted.location, format.contains(".parquet."));
  }

  /**
   * If the result is false, the old table may be dropped next.
   *
   * @param isFirstCheck false if this write has already had its refusals and its warning
   */
  private boolean canReplace(LogicalPlan create, CatalogTable table, boolean isFirstCheck)
      throws IOException {
    NewDefinition wanted = new NewDefinition(session, table);
    String leftToHive = NewDefinition.isHive(table) ? whyLeftToHive(table) : null;
    String reason = !wanted.isBridged() ? "the daemon does not serve its new location"
        : !isPlain(table.identifier()) ? "the old table is not a file source or Hive table"
        : leftToHive != null ? leftToHive
        : !isCommitted(wanted) ? "the committer classes may not commit its format"
        : !isSparks(create) ? "a session extension creates it with " + create.nodeName()
        : SparkRule.SAVE_AS_TABLE.obstacle(wanted.conf);
    if (reason != null && isFirstCheck) {
      wanted.beforeEarlyDrop(reason, leftToHive == null && isSparks(create));
    }
    return reason == null;
  }

  private String whyLeftToHive(CatalogTable table) {
    Configuration conf = Catalogs.configuration(session);
    if (!GuardedRules.isProtocolOurs(conf)) {
      return "Hive moves the files if an application uses the committer classes";
    }
    String obstacle = SparkRule.HIVE_TABLE.obstacle(conf);
    return obstacle != null
        ? obstacle : new HiveInsertStrategy(session).unsupportedTable(table);
  }

  private void replace(LogicalPlan planned) {
    // In Spark 3.3 the query is the command's child, so the planner gets it already optimized.
    LogicalPlan create = SparkMethod.CHILDREN.list(planned).isEmpty()
        ? planned : new RunningStatement(session).plan();
    // A method reference would load the class even on a Spark that it does not support.
    NewDefinition wanted = new NewDefinition(session, createdTable(create));
    Undeclared.run(() -> new ReplacedTable(session, wanted, queryOf(create)).overwrite(
        (spark, table, query, options) -> NewHiveTable.write(spark, table, query, options)));
  }

  /** Returns the table of a command that an overwriting {@code saveAsTable} runs, or null. */
  private static CatalogTable createdTable(LogicalPlan command) {
    if (!(command instanceof Command) || !command.productIterator().contains(SaveMode.Overwrite)) {
      return null;
    }
    // Another extension, such as Hudi's, may have put its own command in the place of Spark's.
    boolean isSaveAsTable = isSparks(command) || SparkCommand.SAVE_AS_TABLE.is(command)
        || SparkFrame.SAVE_AS_TABLE.isCalling("createTable");
    return !isSaveAsTable ? null : (CatalogTable) command.productIterator()
        .find(field -> field instanceof CatalogTable).getOrElse(() -> null);
  }

  private static boolean isSparks(LogicalPlan create) {
    return SparkCommand.CREATE_AS_SELECT.is(create) || SparkCommand.HIVE_AS_SELECT.is(create);
  }

  private static LogicalPlan queryOf(LogicalPlan command) {
    return (LogicalPlan) SparkMethod.SAVED_QUERY.call(command);
  }
}

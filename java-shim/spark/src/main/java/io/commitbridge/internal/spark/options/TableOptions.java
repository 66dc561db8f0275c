package io.commitbridge.internal.spark.options;

import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.execution.command.CreateDataSourceTableAsSelectCommand;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Options that a table was created with. Spark stores them with the table and puts them into the
 * configuration of every later write: the {@code conflict-mode=replace} of one {@code saveAsTable}
 * would make each {@code INSERT INTO} delete the table's rows.
 */
public final class TableOptions {
  private static final String PREFIX = "commitbridge.";
  private static final Logger LOG = LoggerFactory.getLogger(TableOptions.class);

  private TableOptions() {}

  /**
   * Resets the Commitbridge keys that come from the table to the values that they have without it.
   * The driver calls this before anything else reads the configuration, which the tasks get too.
   *
   * @param conf the write's own
   */
  public static void ignore(Configuration conf) {
    try {
      Option<SparkSession> session = SparkSession.getActiveSession();
      if (session.isEmpty()) {
        return;
      }
      for (CatalogTable table : tablesWritten(session.get())) {
        List<String> stored = new ArrayList<>();
        table.storage().properties().keysIterator().foreach(stored::add);
        List<String> ignored = ignore(conf, stored, key -> valueIn(session.get(), key));
        if (!ignored.isEmpty()) {
          LOG.info("Ignoring Commitbridge options stored with the table: table={} options={}",
              table.qualifiedName(), String.join(",", ignored));
        }
      }
    } catch (LinkageError e) {
      LOG.debug("Skipping the check of table options, because Spark SQL is not available: {}",
          e.toString());
    }
  }

  /** Returns the stored keys that belong to Commitbridge. */
  static List<String> ignore(
      Configuration conf, List<String> stored, UnaryOperator<String> valueWithout) {
    List<String> ignored = new ArrayList<>();
    for (String key : stored) {
      // Spark's maps of options hand their keys out in lower case.
      String ours = key.toLowerCase(Locale.ROOT);
      if (ours.startsWith(PREFIX)
          && !conf.getStringCollection(RunningStatement.OWN_OPTIONS).contains(ours)) {
        for (String name : new String[] {key, ours}) {
          String value = valueWithout.apply(name);
          if (value == null) {
            conf.unset(name);
          } else {
            conf.set(name, value);
          }
        }
        ignored.add(ours);
      }
    }
    return ignored;
  }

  /** Returns the existing tables that the running statement inserts into, at any depth of its plan. */
  private static List<CatalogTable> tablesWritten(SparkSession session) {
    List<CatalogTable> tables = new ArrayList<>();
    RunningStatement statement = new RunningStatement(session);
    for (InsertIntoHadoopFsRelationCommand write : statement.writes()) {
      write.catalogTable().foreach(tables::add);
    }
    // Spark 3.3 runs the insert of an appending saveAsTable as a part of this command.
    Object plan = statement.plan();
    if (tables.isEmpty() && plan instanceof CreateDataSourceTableAsSelectCommand) {
      CatalogTable table = ((CreateDataSourceTableAsSelectCommand) plan).table();
      // A new table has no schema yet, and its options are those of this write.
      if (table.schema().fields().length > 0) {
        tables.add(table);
      }
    }
    return tables;
  }

  /** As Spark makes a write's configuration: Hadoop's, and over it all that the session has. */
  private static String valueIn(SparkSession session, String key) {
    return Catalogs.setting(session, key)
        .orElseGet(() -> session.sparkContext().hadoopConfiguration().get(key));
  }
}

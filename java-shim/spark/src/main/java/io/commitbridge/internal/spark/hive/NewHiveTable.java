package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkCommand;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNodeTag;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.internal.SessionState;
import scala.Option;
import scala.runtime.BoxedUnit;

/** Runs the insert of Spark's CreateHiveTableAsSelectCommand before its table is in the catalog. */
public final class NewHiveTable {
  private NewHiveTable() {}

  public static void write(
      SparkSession session, CatalogTable table, LogicalPlan query, Map<String, String> options) {
    SessionState state = Catalogs.state(session);
    LogicalPlan insert;
    try {
      insert = state.executePlan(insertInto(table, query), CommandExecutionMode.SKIP()).analyzed();
    } finally {
      // The analyzer may have cached the new definition, which readers must not get yet.
      state.catalog().invalidateCachedTable(table.identifier());
    }
    // Spark writes an unpartitioned Parquet or ORC table with its own writers.
    if (SparkCommand.FILE_WRITE.is(insert)) {
      insert = Plans.withOptions(insert, options);
    } else {
      Object staging = SparkMethod.INSERT_STAGING.call(insert);
      options.forEach(((Configuration) SparkMethod.STAGING_CONF.call(staging))::set);
    }
    state.executePlan(insert, CommandExecutionMode.ALL()).assertCommandExecuted();
  }

  private static LogicalPlan insertInto(CatalogTable table, LogicalPlan query) {
    Map<String, Object> partitions = new LinkedHashMap<>();
    for (String column : table.partitionSchema().fieldNames()) {
      partitions.put(column, Option.empty());
    }
    // Without this option, the analyzer takes the old table's partitions for a further column.
    Object options = ByName.with(
        table.storage().properties(), Collections.singletonMap("recursiveFileLookup", "true"));
    CatalogTable flat = SparkMethod.COPY_WITH_STORAGE.copy(
        table, SparkMethod.COPY_WITH_STORAGE_OPTIONS.copy(table.storage(), options));
    LogicalPlan insert = (LogicalPlan) SparkMethod.NEW_HIVE_INSERT.callStatic(
        flat, ByName.with(ByName.emptyMap(), partitions), query, false, false,
        ByName.seq(Arrays.asList(query.schema().fieldNames())));
    // Spark 4 uses its own writers only for an insert with this tag.
    insert.setTagValue(new TreeNodeTag<>("by_ctas"), BoxedUnit.UNIT);
    return insert;
  }
}

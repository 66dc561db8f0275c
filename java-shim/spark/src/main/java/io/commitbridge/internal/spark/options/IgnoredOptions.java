package io.commitbridge.internal.spark.options;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.settings.UnknownKeys;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.TreeNodeTag;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.Tuple2;

/** Reports the {@code commitbridge.*} options of a statement that cannot apply them. */
public final class IgnoredOptions {
  static final String READS = "they belong to a read, UPDATE, DELETE or MERGE";
  private static final String ELSEWHERE = "it does not go through Commitbridge";
  /** A repetition of these commands would double rows, so they refuse a key. */
  private static final List<String> APPENDS =
      Arrays.asList("AppendData", "InsertIntoDataSourceCommand");
  /** Some of these follow a drop that the jar cannot see, so they only warn. */
  private static final List<String> OTHER_WRITES = Arrays.asList("CreateTableAsSelect",
      "ReplaceTableAsSelect", "OverwriteByExpression", "OverwritePartitionsDynamic",
      "MergeIntoTable", "ReplaceData", "WriteDelta", "InsertIntoHiveDirCommand",
      "SaveIntoDataSourceCommand", "WriteToStream");
  private static final TreeNodeTag<Boolean> CHECKED = new TreeNodeTag<>("commitbridge-checked");
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredOptions.class);

  private IgnoredOptions() {}

  /** Checks CreateTable or SaveAsV1TableCommand, before either drops the old table. */
  public static void refuseNamedPartitions(SparkSession session, LogicalPlan command)
      throws CommitbridgeException {
    CatalogTable table = (CatalogTable) SparkMethod.TABLE_DESCRIPTION.call(command);
    // The last field of both commands is their query.
    Object last = command.productElement(command.productArity() - 1);
    Object query = last instanceof Option ? ((Option<?>) last).getOrElse(() -> null) : last;
    if (query instanceof LogicalPlan && (namesPartitions(oursIn(table.storage().properties()))
        || namesPartitions(StatementOptions.in((LogicalPlan) query))
        || Catalogs.setting(session, ConfKeys.REPLACE_PARTITIONS).isPresent())) {
      throw ReplacePartitions.refusal(table.identifier(), "saveAsTable and CREATE TABLE cannot"
          + " replace a part of a table. Use INSERT OVERWRITE or insertInto, with the hint "
          + ReplacePartitions.HINT);
    }
  }

  /**
   * Checks a file source write or a Hive insert that another commit protocol would get.
   *
   * @param options those of the statement
   */
  public static void checkOtherProtocol(LogicalPlan write, Map<String, String> options)
      throws CommitbridgeException {
    boolean isByPath = write instanceof InsertIntoHadoopFsRelationCommand
        && ((InsertIntoHadoopFsRelationCommand) write).catalogTable().isEmpty();
    if (namesPartitions(options) || isByPath
        && namesPartitions(oursIn(((InsertIntoHadoopFsRelationCommand) write).options()))) {
      throw ReplacePartitions.refusal("this table", KeepNewFiles.NEEDS_PROTOCOL);
    }
  }

  private static boolean namesPartitions(Map<String, String> options) {
    return options.containsKey(ConfKeys.REPLACE_PARTITIONS);
  }

  /** Checks {@code saveAsTable} before Spark replaces its options with those of the table. */
  public static void checkTable(SparkSession session, LogicalPlan plan)
      throws CommitbridgeException {
    CreateTable create = (CreateTable) plan;
    CatalogTable table = create.tableDesc();
    Map<String, String> options = oursIn(table.storage().properties());
    if (options.isEmpty() || create.query().isEmpty() || create.getTagValue(CHECKED).isDefined()) {
      return;
    }
    UnknownKeys.refuseNearMisses(options.keySet());
    create.setTagValue(CHECKED, true);
    if (table.provider().exists("hive"::equalsIgnoreCase)) {
      warn(options, "Spark passes no options to the write of a Hive table");
    } else if (create.mode() == SaveMode.Append
        && Catalogs.state(session).catalog().tableExists(table.identifier())) {
      warn(options, "Spark discards the options of a write to an existing table");
    }
  }

  /** Checks a write by path. The options of a write to a table are those stored with the table. */
  public static void checkFiles(SparkSession session, LogicalPlan plan) throws IOException {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) plan;
    if (write.catalogTable().isDefined()) {
      return;
    }
    List<String> names = ByName.<Tuple2<String, ?>>list(write.options()).stream()
        .map(Tuple2::_1).collect(Collectors.toList());
    UnknownKeys.refuseNearMisses(names);
    if (write.mode() == SaveMode.Overwrite
        && names.stream().anyMatch(ReplacePartitions::isReplaceWhere)
        && !hasLostOldRows(session, write)) {
      throw ReplacePartitions.refusalOfReplaceWhere(write.outputPath());
    }
  }

  /** After Spark's own drop of a table, a refusal would leave neither the old nor the new rows. */
  private static boolean hasLostOldRows(
      SparkSession session, InsertIntoHadoopFsRelationCommand write) throws IOException {
    return new RunningStatement(session).overwritesTable() && !write.outputPath()
        .getFileSystem(Catalogs.state(session).newHadoopConfWithOptions(write.options()))
        .exists(write.outputPath());
  }

  /** Checks the root of an analyzed plan that is neither a file source write nor a Hive insert. */
  public static void check(LogicalPlan plan) throws CommitbridgeException {
    HadoopFsRelation files = Plans.fileSource(plan);
    if (files != null && ((LogicalRelation) plan).catalogTable().isEmpty()) {
      warn(oursIn(files.options()), READS);
    }
    String name = plan.nodeName();
    // In Spark 3.3, CREATE TABLE AS SELECT has its query as a child, and no nested write.
    boolean isOldCreate = name.endsWith("TableAsSelectCommand")
        && !SparkMethod.CHILDREN.list(plan).isEmpty();
    if (!APPENDS.contains(name) && !OTHER_WRITES.contains(name) && !isOldCreate) {
      return;
    }
    Map<String, String> options = optionsOf(plan);
    UnknownKeys.refuseNearMisses(options.keySet());
    if (namesPartitions(options)) {
      throw ReplacePartitions.refusal("this table", "the command " + name + " is not a dynamic"
          + " overwrite of a file source or a Hive table. Remove the names");
    }
    if (APPENDS.contains(name) && options.containsKey(ConfKeys.JOB_IDEMPOTENCY_KEY)) {
      throw IdempotencyKey.refusal("this table",
          ELSEWHERE + ". Use a file source table or a Hive table");
    }
    warn(options, name.equals("WriteToStream") ? "a stream takes these keys only from its session"
        : "Spark does not pass them on from the command " + name);
  }

  private static Map<String, String> optionsOf(LogicalPlan command) throws CommitbridgeException {
    Map<String, String> options = StatementOptions.in(command);
    // The commands differ in the names and positions of their fields, also between versions.
    for (int i = 0; i < command.productArity(); i++) {
      Object field = command.productElement(i);
      if (field instanceof LogicalPlan) {
        options.putAll(field instanceof DataSourceV2Relation
            ? ours(((DataSourceV2Relation) field).options())
            : StatementOptions.in((LogicalPlan) field));
      } else if (field instanceof scala.collection.Map) {
        options.putAll(oursIn(field));
      } else if (field != null && field.getClass().getSimpleName().equals("FileStreamSink")) {
        options.putAll(oursIn(SparkField.SINK_OPTIONS.read(field)));
      }
    }
    return options;
  }

  static void warn(Map<String, String> options, String reason) {
    if (!options.isEmpty()) {
      LOG.warn("Ignoring the options {}, because {}", String.join(", ", options.keySet()), reason);
    }
  }

  static boolean isOurs(String name) {
    return name.toLowerCase(Locale.ROOT).startsWith("commitbridge.");
  }

  /** Returns Commitbridge's options, with their names in lower case. */
  static Map<String, String> ours(Map<String, String> options) {
    Map<String, String> ours = new TreeMap<>();
    options.forEach((name, value) -> {
      if (isOurs(name) && value != null) {
        ours.put(name.toLowerCase(Locale.ROOT), value);
      }
    });
    return ours;
  }

  private static Map<String, String> oursIn(Object scalaMap) {
    Map<String, String> options = new HashMap<>();
    for (Tuple2<?, ?> entry : ByName.<Tuple2<?, ?>>list(scalaMap)) {
      if (entry._2() instanceof String) {
        options.put(String.valueOf(entry._1()), (String) entry._2());
      }
    }
    return ours(options);
  }
}

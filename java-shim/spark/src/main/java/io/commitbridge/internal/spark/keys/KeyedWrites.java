package io.commitbridge.internal.spark.keys;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.setup.SparkSettings;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.net.URI;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.execution.datasources.text.TextFileFormat;
import scala.collection.immutable.Map;

/**
 * Refuses an idempotency key during analysis, for the writes where setupJob would be too late.
 * By then Spark has deleted the old data, or has discarded the option.
 */
public final class KeyedWrites {
  public static final String HAS_PREFIX = "the prefix spark.hadoop. has no effect in a running"
      + " session. Set the key without that prefix";
  private static final String KEY = ConfKeys.JOB_IDEMPOTENCY_KEY;

  private KeyedWrites() {}

  /** Checks CreateTable or SaveAsV1TableCommand, which have the same accessors. */
  public static void checkTable(SparkSession session, LogicalPlan command)
      throws CommitbridgeException {
    CatalogTable table = (CatalogTable) SparkMethod.TABLE_DESCRIPTION.call(command);
    boolean isOption = hasKey(table.storage().properties());
    Object mode = SparkMethod.SAVE_MODE.call(command);
    if (mode == SaveMode.Overwrite && (isOption || hasKey(session))) {
      refuse(session, table, false, IdempotencyKey.OVERWRITES);
    } else if (isOption) {
      refuse(session, table, mode == SaveMode.Append, "Spark discards the options of a write to an"
          + " existing table. Set the key in the session instead");
    }
  }

  /** After the application's own deletion, an overwrite goes on with a warning instead. */
  private static void refuse(SparkSession session, CatalogTable table, boolean isAppend,
      String causeAndFix) throws CommitbridgeException {
    SessionCatalog catalog = Catalogs.state(session).catalog();
    TableIdentifier name = table.identifier();
    CatalogTable target = catalog.tableExists(name)
        ? Catalogs.table(session, name) : table;
    URI location = target.storage().locationUri().getOrElse(() -> catalog.defaultTablePath(name));
    if (isAppend
        || !OwnDeletions.precede(new Path(location), false, Catalogs.configuration(session))) {
      throw IdempotencyKey.refusal(name, causeAndFix);
    }
  }

  public static void checkFiles(SparkSession session, LogicalPlan command) throws IOException {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) command;
    // For a table, only an option of the statement counts. A key stored with the table is ignored.
    boolean isOption = hasKey(write.options()) && (write.catalogTable().isEmpty()
        || write.options().get(RunningStatement.OWN_OPTIONS).exists(names -> names.contains(KEY)));
    boolean hasPrefix = Catalogs.setting(session, "spark.hadoop." + KEY).isPresent();
    boolean isKeyed = isOption || hasKey(session) || hasPrefix;
    boolean isBound = SparkSettings.of(session).isProtocolOurs();
    if (isBound && !isKeyed) {
      return;
    }
    Configuration conf = Catalogs.state(session).newHadoopConfWithOptions(write.options());
    // MLlib has deleted the old model by now, so no check may refuse the write of the new one.
    if (!isOption && write.mode() == SaveMode.ErrorIfExists && OwnDeletions.areRecorded(conf)) {
      SavedModels.beforeWrite(
          write.outputPath(), write.fileFormat() instanceof TextFileFormat, conf);
    }
    if (isKeyed && !isBound) {
      OwnDeletions.beforeWrite(write.outputPath(), write.mode() == SaveMode.Append, conf);
      IdempotencyKey.refuseAlways(write.outputPath(), conf,
          isOption || hasKey(session) ? IdempotencyKey.NEEDS_PROTOCOL : HAS_PREFIX);
    }
  }

  private static boolean hasKey(Map<String, String> options) {
    return CaseInsensitiveMap$.MODULE$.apply(options).get(KEY).exists(value -> value != null);
  }

  private static boolean hasKey(SparkSession session) {
    return Catalogs.setting(session, KEY).isPresent()
        || IdempotencyKey.of(session.sparkContext().hadoopConfiguration()) != null;
  }
}

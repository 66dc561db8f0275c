package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.FailedCommit;
import io.commitbridge.internal.committer.ReadCheck;
import io.commitbridge.internal.daemon.NamedReads;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.setup.SparkSettings;
import io.commitbridge.proto.v1.ReadDirectory;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;

/**
 * Has the daemon check one overwrite for lost updates. If its plan hides its reads, an ordinary
 * overwrite goes on, and one that must keep new files fails. The former gets a warning only if its
 * own query reads files that it replaces. See docs/design/rewrites.md#the-reads-of-a-spark-query.
 */
public final class OverwriteCheck {
  private static final String READ_IT = ". Read the table's directory, or a file source table, in"
      + " the query of the overwrite itself";
  /** A write option would not do, because Spark discards the options of insertInto. */
  private static final String ADVICE = ". Let no other job write there while this one runs. To turn"
      + " this warning off, run SET `" + ConfKeys.SPARK_LOST_UPDATE_CHECK + "`=false before the"
      + " write, and RESET that key after it";

  private final Path destination;
  private final boolean keepsNewFiles;
  private final QueryReads reads;
  private final Refusals refusals;

  private OverwriteCheck(Path destination, boolean keepsNewFiles, QueryReads reads) {
    this.destination = destination;
    this.keepsNewFiles = keepsNewFiles;
    this.reads = reads;
    refusals = new Refusals(reads, destination, keepsNewFiles);
  }

  /** Runs during analysis, because Spark's own protocol deletes before any committer runs. */
  public static void requireProtocol(SparkSession session, LogicalPlan command)
      throws CommitbridgeException {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) command;
    if (write.mode() == SaveMode.Overwrite && !SparkSettings.of(session).isProtocolOurs()
        && KeepNewFiles.isSet(Catalogs.state(session).newHadoopConfWithOptions(write.options()))) {
      throw KeepNewFiles.refusal(write.outputPath(), KeepNewFiles.NEEDS_PROTOCOL);
    }
  }

  /**
   * Returns the check of a write that replaces data, or null. Call it before SetupJob.
   *
   * @param query null if the write is no SQL statement
   */
  public static OverwriteCheck start(SparkSession session, QueryExecution query, Path destination,
      Configuration conf) throws IOException {
    boolean keeps = KeepNewFiles.isSet(conf);
    if (query == null || !SparkRule.LOST_UPDATES.applies(
        conf, "An overwrite may delete what other jobs have written since its read")) {
      if (keeps) {
        throw KeepNewFiles.refusal(destination,
            query == null ? "it has no query" + READ_IT : SparkRule.LOST_UPDATES.obstacle(conf));
      }
      skip(query, destination, conf, "it has no query");
      return null;
    }
    OverwriteCheck check = new OverwriteCheck(
        destination, keeps, new QueryReads(session, query, destination, conf, keeps));
    Optional<String> obstacle = keeps ? check.obstacle() : Optional.empty();
    if (obstacle.isPresent()) {
      throw KeepNewFiles.refusal(destination, obstacle.get() + READ_IT);
    }
    return check;
  }

  /**
   * Logs that an overwrite gets no check.
   *
   * @param query null if the write is no SQL statement
   */
  public static void skip(
      QueryExecution query, Path destination, Configuration conf, String cause) {
    if (SparkRule.LOST_UPDATES.obstacle(conf) != null) {
      return;
    }
    if (query != null && scans(query, destination)) {
      ReadCheck.warn(destination, cause + ADVICE);
    } else if (hasRead(destination, Collections.singleton(destination))) {
      ReadCheck.inform(destination, cause);
    }
  }

  /** Returns true if the answer is unknown. */
  private static boolean scans(QueryExecution query, Path destination) {
    Places replaced = new Places(Collections.singleton(destination));
    try {
      QueryInputs inputs = new QueryInputs(query);
      return inputs.takesRowsFrom(replaced)
          && inputs.plansFileScanOf(replaced, Place.of(destination));
    } catch (UnknownSparkException e) {
      return true;
    }
  }

  private static boolean hasRead(Path destination, Collection<Path> replaced) {
    return SparkRule.STALE_READS.isSupported()
        && History.OF_DRIVER.reads.hasRead(destination, replaced);
  }

  private Optional<String> obstacle() {
    try {
      return reads.obstacle();
    } catch (UnknownSparkException e) {
      return Optional.of("Commitbridge does not know this version of Spark (" + e + ")");
    }
  }

  /** Returns null if the commit replaces nothing that the query has read. */
  public NamedReads readsOf(Collection<Path> replaced) throws IOException {
    NamedReads named = name(replaced);
    refusals.refuseSecondSpelling(new Places(replaced));
    return named;
  }

  private NamedReads name(Collection<Path> replaced) throws IOException {
    String cause;
    try {
      Optional<List<ReadDirectory>> found = reads.of(replaced);
      if (found.isPresent()) {
        logUncheckedReads(replaced, !found.get().isEmpty());
        return found.get().isEmpty() ? null
            : new NamedReads(found.get(), keepsNewFiles, reads.onlyCopy);
      }
      cause = "Spark did not run its own scan of the destination. A query accelerator may have"
          + " replaced that scan";
    } catch (UnknownSparkException | UnsupportedOperationException | LinkageError e) {
      cause = "its reads could not be determined: " + e;
    } catch (Exception e) {
      // Scala declares no exceptions, so Spark's catalog may throw any.
      throw ReadCheck.failure(destination, keepsNewFiles, e instanceof IOException
          ? FailedCommit.reason((IOException) e) : "UNKNOWN", "Its files or partitions could not"
          + " be listed: " + e, e);
    }
    if (keepsNewFiles) {
      throw KeepNewFiles.refusal(destination, cause);
    }
    ReadCheck.warn(destination, cause);
    return null;
  }

  /** Rows from the driver cause no warning, because an overwrite after a count looks alike. */
  private void logUncheckedReads(Collection<Path> replaced, boolean namesReads) {
    Optional<String> cause = reads.uncheckedRead(replaced);
    if (cause.isPresent()) {
      ReadCheck.warn(destination, cause.get() + ADVICE);
    } else if (!namesReads && hasRead(destination, replaced)) {
      ReadCheck.inform(destination, "this application has read the destination, but the rows of"
          + " this write come neither from a scan of the replaced files nor from a copy of them");
    } else if (!namesReads && reads.hasRddOfFiles()) {
      // Under another committer, such a write would delete its own input before it reads it.
      ReadCheck.inform(destination, "its query has an RDD, whose files may be in the destination");
    }
  }

  /** Whether Spark's cache must survive a refusal, because it may have the only copy of rows. */
  public boolean keepsCache() {
    return reads.mayHaveOnlyCopy;
  }

  /** Refreshes Spark's view of the table after the daemon's STALE_READ, and returns the error. */
  public String refused(String message) {
    if (!keepsCache()) {
      reads.refresh();
    }
    reads.copies.refused();
    return refusals.explain(message);
  }
}

package io.commitbridge.internal.spark;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.FailedCommit;
import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.committer.Rerun;
import io.commitbridge.internal.daemon.NamedReads;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.spark.backfills.OverwriteGuard;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.ReadHistory.Read;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.keys.KeyUse;
import io.commitbridge.internal.spark.keys.OwnDeletions;
import io.commitbridge.internal.spark.rewrites.OverwriteCheck;
import io.commitbridge.internal.spark.stale.StaleReads;
import io.commitbridge.internal.spark.statement.PendingTable;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.proto.v1.OwnDeletion;
import io.commitbridge.proto.v1.ReadAge;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.execution.QueryExecution;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/** Takes one write of a session through the features for keys, rewrites and stale reads. */
final class SessionWrite implements Rerun {
  private static final Logger LOG = LoggerFactory.getLogger(SessionWrite.class);

  private final SparkSession session;
  private final Path destination;
  private final Configuration conf;
  private final RunningStatement statement;
  private final RunningWrite running;
  private final KeyUse key;
  /** Null unless the write is a saveAsTable that replaces a table. */
  private final PendingTable table;
  /** False for the committer classes. */
  private final boolean defersDeletions;
  private final boolean replaces;
  private Read read;
  /** Null unless the write is an overwrite that is checked for lost updates. */
  private OverwriteCheck overwrite;
  private boolean hasNamedReads;

  private SessionWrite(
      SparkSession session, Path destination, Configuration conf, JobBinding binding) {
    defersDeletions = binding.isToldOfCommits();
    replaces = binding.replaces(conf);
    this.session = session;
    this.destination = destination;
    this.conf = conf;
    statement = new RunningStatement(session);
    running = binding instanceof RunningWrite.Binding
        ? ((RunningWrite.Binding) binding).write() : new RunningWrite(null);
    key = new KeyUse(session, destination, conf);
    table = PendingTable.of(conf);
  }

  /** Checks and returns the write that this thread sets up. */
  static Rerun current(Path destination, Configuration conf, JobBinding binding)
      throws IOException {
    Option<SparkSession> session = SparkSession.getActiveSession();
    if (session.isEmpty()) {
      return NO_HISTORY;
    }
    SessionWrite write = new SessionWrite(session.get(), destination, conf, binding);
    write.overwrite = write.checkOverwrite();
    try {
      write.key.check();
      write.read = write.findRead();
    } catch (UnknownSparkException | LinkageError e) {
      LOG.warn("The write to {} is not checked for stale reads, because Commitbridge does not know"
          + " this version of Spark: {}", destination, e.toString());
    }
    return write;
  }

  private OverwriteCheck checkOverwrite() throws IOException {
    boolean keeps = KeepNewFiles.isSet(conf);
    // If Spark has deleted the old data, this job may hold the only copy of the rows.
    if (!defersDeletions && hasOverwriteMode()
        || dropsTableFirst() && (!keeps || History.OF_DRIVER.deletions.isEmptied(destination))) {
      if (keeps) {
        LOG.warn("Ignoring {}, because Spark has deleted the old files of {} already",
            ConfKeys.KEEP_NEW_FILES, destination);
      } else {
        OverwriteCheck.skip(statement.execution(), destination, conf, defersDeletions
            ? "saveAsTable recreates the table" : KeepNewFiles.NEEDS_PROTOCOL);
      }
      return null;
    }
    if (!replaces) {
      return null;
    }
    if (defersDeletions) {
      return OverwriteCheck.start(session, statement.execution(), destination, conf);
    }
    if (keeps) {
      throw KeepNewFiles.refusal(destination, KeepNewFiles.NEEDS_PROTOCOL);
    }
    OverwriteCheck.skip(statement.execution(), destination, conf, KeepNewFiles.NEEDS_PROTOCOL);
    return null;
  }

  @Override
  public NamedReads readsOf(Collection<Path> replaced) throws IOException {
    NamedReads reads = overwrite == null || replaced.isEmpty() ? null : overwrite.readsOf(replaced);
    hasNamedReads = reads != null;
    return reads;
  }

  @Override
  public List<OwnDeletion> deletions() {
    return key.deletions();
  }

  @Override
  public boolean followsDeletion() {
    return History.OF_DRIVER.deletions.awaitsRefill(destination, null) || dropsTableFirst()
        || !defersDeletions && hasOverwriteMode();
  }

  @Override
  public void describe(SetupJobRequest.Builder request) {
    // Without the history of reads, only the commit shows whether the query has read a copy.
    boolean isBlind = read == null
        && (overwrite == null || SparkRule.STALE_READS.obstacle(conf) == null);
    boolean isGuarded =
        running.namedPartitions.isEmpty() && OverwriteGuard.applies(session, destination, conf);
    request.getOptionsBuilder().setRefuseEmptiedPartitions(isGuarded);
    request.setWriteName(key.writeName()).setReplacesBlindly(isBlind && !isGuarded
        && hasOverwriteMode() && table == null && !statement.overwritesTable());
  }

  @Override
  public void beforeCommit(CommitCheck check) throws IOException {
    if (table != null && table.outcome == PendingTable.Outcome.UNKNOWN) {
      table.beforeCommit(check);
    }
  }

  @Override
  public boolean hasDroppedTable() {
    return table != null && table.hasDroppedOldTable();
  }

  @Override
  public boolean needsEmptyDestination() {
    return hasDroppedTable() && defersDeletions
        && table.table.tableType().equals(CatalogTableType.MANAGED());
  }

  @Override
  public void setUp(SetupJobResponse response) {
    key.setUp(response);
  }

  @Override
  public void succeeded(boolean addedRows) throws CommitbridgeException {
    if (table != null) {
      table.outcome = PendingTable.Outcome.PUBLISHED;
    }
    QueryExecution query = statement.execution();
    History.OF_DRIVER.add(new FinishedJob(WriteAuthor.of(session), destination,
        running.idInNames(conf), replaces || hasOverwriteMode(),
        query == null ? FinishedJob.NO_QUERY : query.id(), running.startMillis));
    running.addedRows = addedRows;
    if (!defersDeletions) {
      // The commit protocol does this itself, also for writes that bypass the daemon.
      OwnDeletions.written(destination, running, conf);
    }
    key.succeeded();
  }

  /** Returns the application's reads of the destination, or null if the daemon should not check. */
  private Read findRead() {
    if (!SparkRule.STALE_READS.applies(conf, "A write may build on rows that a repair removes")) {
      return null;
    }
    // If Spark has deleted the old data, this job may hold the only copy of the rows.
    boolean isDeleted = History.OF_DRIVER.deletions.isEmptied(destination) || dropsTableFirst()
        || !defersDeletions && hasOverwriteMode();
    return isDeleted ? null : StaleReads.of(session, destination, statement.plan());
  }

  @Override
  public Supplier<ReadAge> read() {
    return read == null || hasDroppedTable() ? null : read::age;
  }

  @Override
  public IOException failed(IOException error) {
    if (needsEmptyDestination()
        && FailedCommit.reason(error).matches("STALE_READ|DESTINATION_EXISTS")) {
      table.outcome = PendingTable.Outcome.FOUND_OTHER_FILES;
      return new CommitbridgeException("DESTINATION_EXISTS", "saveAsTable has dropped the old table"
          + " but published nothing, because another job has since written to " + destination
          + ". Check the table before you run the write again", error);
    }
    if (!FailedCommit.reason(error).equals("STALE_READ")) {
      return error;
    }
    History.OF_DRIVER.reads.outdated(destination);
    try {
      String message = hasNamedReads ? overwrite.refused(error.getMessage())
          : error.getMessage() + ". " + StaleReads.advice(session);
      if (!hasNamedReads || !overwrite.keepsCache()) {
        StaleReads.refused(session, destination);
      }
      return new CommitbridgeException("STALE_READ", message, error);
    } catch (Exception | AssertionError e) {
      // Spark could not refresh its caches, so the application's reads stay stale. Spark 3 reports
      // conflicting directory structures with an assertion.
      error.addSuppressed(e);
      return error;
    }
  }

  private boolean hasOverwriteMode() {
    return statement.writes().stream().anyMatch(write -> write.mode() == SaveMode.Overwrite);
  }

  private boolean dropsTableFirst() {
    return statement.overwritesTable() && (table == null || table.hasDroppedOldTable());
  }
}

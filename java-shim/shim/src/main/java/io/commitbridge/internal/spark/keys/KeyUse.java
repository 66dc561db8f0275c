package io.commitbridge.internal.spark.keys;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.history.DeletionReport;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.proto.v1.SetupJobResponse;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks and records one write's idempotency key. Writes without a key pass here too, because the
 * history must know that they have filled an emptied table again.
 */
public final class KeyUse {
  private static final Logger LOG = LoggerFactory.getLogger(KeyUse.class);
  private static final String REUSED = "another write there has used this setting's value, and only"
      + " one write per key is published. Set a new key for each write";

  private final SparkSession session;
  private final Path destination;
  private final Configuration conf;
  private final RunningStatement statement;
  /** The session or the context of which the key is a setting, or null. */
  private final Object owner;
  /** Null unless the key is a setting. A write option cannot reach a second write by accident. */
  private final Set<String> used;
  private final String use;

  public KeyUse(SparkSession session, Path destination, Configuration conf) {
    this.session = session;
    this.destination = destination;
    this.conf = conf;
    statement = new RunningStatement(session);
    String key = conf.getRaw(ConfKeys.JOB_IDEMPOTENCY_KEY);
    owner = key == null ? null : ownerOf(key);
    used = owner == null ? null : History.OF_DRIVER.keyUsesOf(owner);
    use = prefixOfUses() + key;
  }

  private String prefixOfUses() {
    return Place.of(destination).withoutScheme() + "\n";
  }

  private Object ownerOf(String key) {
    String name = ConfKeys.JOB_IDEMPOTENCY_KEY;
    if (key.equals(session.sparkContext().hadoopConfiguration().getRaw(name))) {
      return session.sparkContext();
    }
    return session.conf().getOption(name).contains(key) ? session : null;
  }

  /**
   * Refuses a key that would make the daemon skip a write that is no rerun. The first write after
   * the application's own deletion, such as a TRUNCATE, is not refused, because the table would
   * stay empty. It goes on without its key, and with a warning.
   *
   * @return what the write reports about earlier deletions, or null if it has no key. If {@link
   *     ConfKeys#SPARK_OWN_DELETIONS} is false, the report has no deletion that could free the key.
   */
  public DeletionReport check() throws CommitbridgeException {
    if (used != null && used.contains(use)) {
      IdempotencyKey.refuse(destination, conf, REUSED);
    }
    if (IdempotencyKey.of(conf) != null && statement.overwritesTable()) {
      IdempotencyKey.refuse(destination, conf, IdempotencyKey.OVERWRITES);
    }
    if (IdempotencyKey.of(conf) == null) {
      return null;
    }
    NewTables.beforeWrite(statement, destination, conf);
    DropStatements.locate(session, destination, conf);
    DeletionReport report = History.OF_DRIVER.deletions.before(
        destination, session, IdempotencyKey.of(conf), OwnDeletions.isOn(conf));
    if (report.continuesRerun(destination)) {
      report.examine(conf);
    }
    return report;
  }

  /** Records the answer of SetupJob. */
  public void setUp(SetupJobResponse response, RunningWrite write) {
    write.isRerun = response.getKeyWasUsed();
    OwnDeletions.started(destination, write, conf);
    if (response.getKeyWasUsed() && !response.getAlreadyCommitted()) {
      response.getWarningsList().forEach(LOG::warn);
    }
    if (response.getAlreadyCommitted() && NewTables.createsTable(statement)) {
      LOG.warn("The new table in {} has kept its old rows, and does not get those of this query."
          + " The idempotency key {} is used, and dropping an external table deletes no files. To"
          + " replace the rows, run the statement without a key", destination,
          IdempotencyKey.of(conf));
    }
  }

  /**
   * Names a write whose key is a setting, and returns "" for any other. A restarted stream skips
   * the batch that used the key, so only the daemon can tell that the next one is no rerun.
   */
  public String writeName() {
    if (used == null || IdempotencyKey.of(conf) == null) {
      return "";
    }
    String query = RunningStatement.streamId(session);
    String batch = session.sparkContext().getLocalProperty("streaming.sql.batchId");
    if (query == null || batch == null) {
      return "a write outside a stream";
    }
    // A key that ends in the query's ID and a number belongs to one batch. That number is not
    // compared, because a pooled thread may have inherited an old batch ID.
    String key = IdempotencyKey.of(conf);
    if (key.matches(".*" + Pattern.quote(query) + "\\D+\\d+") || hasChangedKey()) {
      return "";
    }
    // The query is left out, because a rerun with a temporary checkpoint has a new ID.
    return "batch " + batch + " of a stream";
  }

  /** A stream has its own session, so this is true if its batches set their own keys. */
  private boolean hasChangedKey() {
    String prefix = prefixOfUses();
    return owner == session && used.stream().anyMatch(each -> each.startsWith(prefix));
  }

  /** Two concurrent writes both pass {@link #check}, so the later one fails here. */
  public void succeeded() throws CommitbridgeException {
    if (used != null && IdempotencyKey.of(conf) != null && !used.add(use)) {
      throw IdempotencyKey.refusal(destination, REUSED);
    }
  }
}

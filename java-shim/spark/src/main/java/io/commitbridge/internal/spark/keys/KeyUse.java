package io.commitbridge.internal.spark.keys;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.proto.v1.OwnDeletion;
import io.commitbridge.proto.v1.SetupJobResponse;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;

/** Checks and records one write's idempotency key. */
public final class KeyUse {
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
  private List<Deletion> deletions = Collections.emptyList();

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
    return Catalogs.setting(session, name).filter(key::equals).isPresent() ? session : null;
  }

  /** Refuses a key that would make the daemon skip a write that is no rerun. */
  public void check() throws CommitbridgeException {
    if (IdempotencyKey.of(conf) != null && statement.overwritesTable()) {
      IdempotencyKey.refuse(destination, conf, IdempotencyKey.OVERWRITES);
    }
    if (IdempotencyKey.of(conf) != null && OwnDeletions.isOn(conf)) {
      NewTables.beforeWrite(session, destination, conf);
      DropStatements.locate(session, destination, conf);
      deletions = History.OF_DRIVER.deletions.sinceUseOf(destination, IdempotencyKey.of(conf));
      deletions.removeIf(deletion -> !Destination.isBridged(deletion.directory, conf));
    }
    // After a deletion, only the daemon can tell whether a second use loads the deleted rows again.
    if (used != null && used.contains(use)
        && (deletions.isEmpty() || IdempotencyKey.isWaivable(conf))) {
      IdempotencyKey.refuse(destination, conf, REUSED);
    }
  }

  /** Returns what the application has deleted in the table. Call it after {@link #check}. */
  public List<OwnDeletion> deletions() {
    return deletions.stream().map(it -> it.toMessage(session)).collect(Collectors.toList());
  }

  /** Records the answer of SetupJob. */
  public void setUp(SetupJobResponse response) {
    if (used != null && IdempotencyKey.of(conf) != null && !deletions.isEmpty()
        && !response.getAlreadyCommitted()) {
      used.remove(use);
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

  /** Fails a skipped write that has passed {@link #check}, such as the later of two at once. */
  public void succeeded() throws CommitbridgeException {
    if (used != null && IdempotencyKey.of(conf) != null && !used.add(use)) {
      throw IdempotencyKey.refusal(destination, REUSED);
    }
  }
}

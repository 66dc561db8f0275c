package io.commitbridge.internal.rules;

import com.google.common.collect.MapMaker;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.ReadHistory;
import io.commitbridge.internal.engine.ReadHistory.Read;
import io.commitbridge.internal.engine.RunningStatement;
import io.commitbridge.internal.settings.IdempotencyKey;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import scala.Option;

/** What a Spark session has done before one of its writes: its reads, and its use of the key. */
public final class SessionWrite {
  /** The destinations and keys that have succeeded, by the session or context that has the key. */
  private static final Map<Object, Set<String>> USED = new MapMaker().weakKeys().makeMap();

  private final SparkSession session;
  private final Path destination;
  private final Configuration conf;
  private final RunningStatement statement;
  /** Null unless the key is a setting. A write option cannot reach a second write by accident. */
  private final Set<String> used;
  private final String use;

  private SessionWrite(SparkSession session, Path destination, Configuration conf) {
    this.session = session;
    this.destination = destination;
    this.conf = conf;
    statement = new RunningStatement(session);
    String key = conf.getRaw(ConfKeys.JOB_IDEMPOTENCY_KEY);
    Object owner = key == null ? null : ownerOf(key);
    used = owner == null ? null : USED.computeIfAbsent(owner, any -> ConcurrentHashMap.newKeySet());
    use = ReadHistory.placeOf(destination) + "\n" + key;
  }

  /** Returns the write that this thread sets up, or null if the thread has no session. */
  public static SessionWrite current(Path destination, Configuration conf) {
    Option<SparkSession> session = SparkSession.getActiveSession();
    return session.isEmpty() ? null : new SessionWrite(session.get(), destination, conf);
  }

  private Object ownerOf(String key) {
    String name = ConfKeys.JOB_IDEMPOTENCY_KEY;
    if (key.equals(session.sparkContext().hadoopConfiguration().getRaw(name))) {
      return session.sparkContext();
    }
    return session.conf().getOption(name).contains(key) ? session : null;
  }

  /** Fails if the key would make the daemon skip a write that is no rerun. */
  public void checkKey() throws CommitbridgeException {
    if (used != null && used.contains(use)) {
      throw reused();
    }
    if (IdempotencyKey.of(conf) != null && overwritesTable()) {
      throw IdempotencyKey.refusal(destination, IdempotencyKey.OVERWRITES);
    }
  }

  /**
   * Names a write whose key is a setting, and returns "" for any other. A restarted stream skips
   * the batch that used the key, so only the daemon can tell that the next one is no rerun.
   */
  public String name() {
    if (used == null) {
      return "";
    }
    String query = session.sparkContext().getLocalProperty("sql.streaming.queryId");
    String batch = session.sparkContext().getLocalProperty("streaming.sql.batchId");
    if (query == null || batch == null) {
      return "a write outside a stream";
    }
    // Such a key was made for its batch. A pooled thread keeps the batch ID that it has inherited.
    String key = IdempotencyKey.of(conf);
    if (key.matches(".*" + Pattern.quote(query) + "\\D+\\d+") || hasChangedKey()) {
      return "";
    }
    // The query is left out, because a rerun with a temporary checkpoint has a new ID.
    return "batch " + batch + " of a stream";
  }

  /** A stream has its own session, so this is true if its batches set their own keys. */
  private boolean hasChangedKey() {
    String place = ReadHistory.placeOf(destination) + "\n";
    return used == USED.get(session) && used.stream().anyMatch(each -> each.startsWith(place));
  }

  /** Two concurrent writes both pass {@link #checkKey}, so the later one fails here. */
  public void succeeded() throws CommitbridgeException {
    if (used != null && !used.add(use)) {
      throw reused();
    }
  }

  private CommitbridgeException reused() {
    return IdempotencyKey.refusal(destination, "another write there has used this setting's value,"
        + " and only one write per key is published. Set a new key for each write");
  }

  /**
   * Returns the application's reads of the destination, or null if the daemon should not check.
   *
   * @param defersDeletions false for the committer classes
   */
  public Read read(boolean defersDeletions) throws ReflectiveOperationException {
    if (!SparkRule.STALE_READS.applies(conf, "A write may build on rows that a repair removes")) {
      return null;
    }
    // If Spark has deleted the old data, this job may hold the only copy of the rows.
    boolean isDeleted = overwritesTable() && conf.get(ReplacedTable.KEEPS_TABLE) == null
        || !defersDeletions
            && statement.writes().stream().anyMatch(write -> write.mode() == SaveMode.Overwrite);
    return isDeleted ? null : StaleReads.of(session, destination, statement.plan());
  }

  /** Call this after STALE_READ. Returns advice for the user. */
  public String wasStale() {
    StaleReads.refused(session, destination);
    return StaleReads.advice(session);
  }

  private boolean overwritesTable() {
    LogicalPlan root = statement.root();
    return root != null
        && Arrays.asList("CreateDataSourceTableAsSelectCommand", "SaveAsV1TableCommand")
            .contains(root.nodeName())
        && root.productIterator().contains(SaveMode.Overwrite);
  }
}

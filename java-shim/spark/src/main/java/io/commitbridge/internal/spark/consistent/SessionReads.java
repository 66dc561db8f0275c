package io.commitbridge.internal.spark.consistent;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.MapMaker;
import io.commitbridge.internal.spark.scans.SessionMemory;
import io.commitbridge.proto.v1.UnfinishedJob;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;

/** What the consistent reads of one session remember. */
public final class SessionReads {
  private static final Set<Map<?, ?>> WEAK_MAPS =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  public final NewListings newListings = new NewListings();
  final TableLookups lookups = new TableLookups();
  final Outages outages = new Outages();
  /** The tables that the daemon does not serve. Spark makes a new index in each refresh. */
  final Set<FileIndex> unserved = Collections.newSetFromMap(weakMap());
  /** The files that each index's schema was last checked against. Inference may read all rows. */
  final Map<FileIndex, Set<String>> checkedSchemas = weakMap();
  /** Whether each of Spark's listings that the daemon has not corrected has only whole jobs. */
  final Map<Object, Boolean> verdicts = weakMap();
  final Map<FileIndex, GlobListing.First> firstListings = weakMap();
  /** The jobs that a query has waited for in vain. */
  final Set<UnfinishedJob> stalled = boundedSet();
  final Set<String> warnings = boundedSet();

  private SessionReads() {}

  public static SessionReads of(SparkSession session) {
    return SessionMemory.of(session).part(SessionReads.class, SessionReads::new);
  }

  /** Any session can query a relation, but its files belong to the one that has made it. */
  static SessionReads of(HadoopFsRelation relation) {
    return of(relation.sparkSession());
  }

  /** Compares keys by identity. With one segment, every write releases values of dead keys. */
  static <K, V> Map<K, V> weakMap() {
    Map<K, V> map = new MapMaker().concurrencyLevel(1).weakKeys().makeMap();
    WEAK_MAPS.add(map);
    return map;
  }

  /** Writes to the maps of all sessions, because an idle one would keep its last listing. */
  static void releaseDeadEntries() {
    WEAK_MAPS.forEach(map -> map.remove(WEAK_MAPS));
  }

  private static <T> Set<T> boundedSet() {
    return Collections.newSetFromMap(
        CacheBuilder.newBuilder().maximumSize(10_000).<T, Boolean>build().asMap());
  }
}

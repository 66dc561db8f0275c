package io.commitbridge.internal.spark.stale;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.ReadHistory;
import io.commitbridge.internal.spark.history.ReadHistory.Read;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.HashSet;
import java.util.Set;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;

/**
 * Records an application's scans, so that the daemon can refuse a write whose input a repair has
 * changed. It never calls the daemon. See docs/design/rewrites.md#stale-reads.
 */
public final class StaleReads {
  /** All sessions share it, because a program can carry a value from one session to another. */
  private static final ReadHistory HISTORY = History.OF_DRIVER.reads;

  private StaleReads() {}

  /** Makes the scans of a plan list again, if they may have listed before a STALE_READ. */
  public static void refresh(LogicalPlan plan) {
    if (!HISTORY.hasRefusals()) {
      return;
    }
    for (LogicalPlan node : Plans.nodes(plan)) {
      HadoopFsRelation source = Plans.fileSource(node);
      if (source != null) {
        HISTORY.refreshIfStale(source.location(), places(node), () -> source.location().refresh());
      }
    }
  }

  /** Records the scans of a query that is being optimized. Call {@link #refresh} first. */
  public static void record(SparkSession session, LogicalPlan plan) {
    HISTORY.addSession(session);
    for (LogicalPlan node : Plans.nodes(plan)) {
      HISTORY.readAgain(add(node));
    }
    // A write of constants scans nothing, so its user needs another way to end a refusal.
    if (HISTORY.hasRefusals() && plan.nodeName().equals("RefreshTableCommand")) {
      String name = ((TableIdentifier) SparkMethod.REFRESHED_TABLE.call(plan)).quotedString();
      for (LogicalPlan node : Plans.nodes(session.table(name).queryExecution().analyzed())) {
        HISTORY.readAgain(places(node));
      }
    }
  }

  /** Says how the application can write again after a STALE_READ. */
  public static String advice(SparkSession session) {
    return HISTORY.isRecorded(session)
        ? "Any session of this Spark application may have made that read. If this write does not"
            + " depend on it, run the SQL statement REFRESH TABLE for the table, and write again"
        : "Without the extension io.commitbridge.spark.BridgeSessionCheck, that needs a new"
            + " Spark application";
  }

  /**
   * Returns the reads of a write's destination, or null.
   *
   * @param statement the write's plan, or null. Without the extension, no other query is known.
   */
  public static Read of(SparkSession session, Path destination, LogicalPlan statement) {
    if (statement != null) {
      for (LogicalPlan node : Plans.nodes(statement)) {
        HadoopFsRelation source = Plans.fileSource(node);
        if (!HISTORY.isRecorded(session)) {
          add(node);
        } else if (source != null && HISTORY.hasRefusals()
            && HISTORY.isRefreshed(source.location(), places(node))) {
          // The optimizer sees no scan in a cached DataFrame, whose cache the refusal has emptied.
          HISTORY.readAgain(places(node));
        }
      }
    }
    return HISTORY.of(destination);
  }

  /** Lets the application read the destination again after a STALE_READ. */
  public static void refused(SparkSession session, Path destination) {
    // This comes first, because it optimizes the cached queries, which would count as new scans.
    session.catalog().refreshByPath(HISTORY.outermostRead(destination).toString());
    HISTORY.refused(destination);
  }

  private static Set<Place> add(LogicalPlan node) {
    HadoopFsRelation source = Plans.fileSource(node);
    String listedAt =
        source == null ? "" : source.options().get(ReadHistory.LISTED_AT).getOrElse(() -> "");
    Read read = listedAt.isEmpty() ? ReadHistory.PLAIN : new Read(Long.parseLong(listedAt), true);
    Set<Place> places = places(node);
    places.forEach(place -> HISTORY.add(place, read));
    return places;
  }

  private static Set<Place> places(LogicalPlan node) {
    Set<Place> places = new HashSet<>();
    // The jar cannot make DataSource V2 list again, so a refusal of such a read would never end.
    if (Plans.fileSource(node) != null || node instanceof HiveTableRelation) {
      ScanSource source = ScanSource.of(node).get();
      source.roots.forEach(
          root -> places.add(source.isFile(root) ? ReadHistory.placeOfFile(root) : Place.of(root)));
    }
    return places;
  }
}

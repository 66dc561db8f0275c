package io.commitbridge.internal.spark;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.buckets.WriteRule;
import io.commitbridge.internal.spark.consistent.ConsistentReads;
import io.commitbridge.internal.spark.consistent.NewListings;
import io.commitbridge.internal.spark.consistent.ReadPolicy;
import io.commitbridge.internal.spark.consistent.SessionReads;
import io.commitbridge.internal.spark.consistent.TableLookups;
import io.commitbridge.internal.spark.hive.HiveInsertStrategy;
import io.commitbridge.internal.spark.hive.HiveWrites;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkCommand;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.keys.CatalogDeletions;
import io.commitbridge.internal.spark.keys.DeletingCommand;
import io.commitbridge.internal.spark.keys.DropStatements;
import io.commitbridge.internal.spark.keys.OwnDeletions;
import io.commitbridge.internal.spark.modes.CommitterOverwrites;
import io.commitbridge.internal.spark.modes.ExistingPaths;
import io.commitbridge.internal.spark.rewrites.ReadRecorder;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.spark.scans.SessionMemory;
import io.commitbridge.internal.spark.setup.S3aProtocol;
import io.commitbridge.internal.spark.setup.SparkSettings;
import io.commitbridge.internal.spark.stale.StaleReads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogEvent;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.execution.PlanLater;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.SparkStrategy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.collection.immutable.Seq;

/**
 * What Spark's analyzer and planner call. These classes recognize a command by its name, and load
 * a rule's code only after {@link SparkRule} has checked it.
 */
public final class GuardedRules {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedRules.class);

  private GuardedRules() {}

  /** Marks each new lookup of a table's name, so that a strict read gives it current files. */
  public static final class Lookups extends Rule<LogicalPlan> {
    private final Reads reads;

    /** Spark creates one per session. */
    public Lookups(SparkSession session) {
      reads = new Reads(session);
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      try {
        // A session may turn strict reads on after it has created its views.
        if (plan.nodeName().equals("LogicalRelation") && SparkRule.CONSISTENT_READS.isSupported()
            && TableLookups.registerView(plan)) {
          // Spark has listed the view's files, but it runs no check rule for this plan.
          reads.analyzed(plan);
          return plan;
        }
        return reads.isStrict() && SparkRule.CONSISTENT_READS.isSupported() && plan.resolved()
            ? TableLookups.mark(plan) : plan;
      } catch (UnknownSparkException e) {
        throw Reads.unsupported(e);
      }
    }
  }

  /** Records the scans of queries, and makes them consistent. */
  public static final class Reads extends Rule<LogicalPlan> {
    private static final String KEY = ConfKeys.SPARK_CONSISTENT_READS;
    /** A subquery is listed together with its query. SET must be able to fix an invalid value. */
    private static final List<String> SKIPPED =
        Arrays.asList("Subquery", "SetCommand", "ResetCommand", "CommandResult");

    private final SparkSession session;
    private volatile SessionMemory memory;

    /** Spark creates one per session. */
    public Reads(SparkSession session) {
      this.session = session;
    }

    /** Spark lists a DataFrame's files just before it analyzes its plan. */
    public void analyzed(LogicalPlan plan) {
      try {
        if (recordsScans()) {
          StaleReads.refresh(plan);
        }
        if (!SparkRule.CONSISTENT_READS.isSupported()) {
          return;
        }
        memory = memory == null ? SessionMemory.of(session) : memory;
        memory.restore(session);
        NewListings listings = SessionReads.of(session).newListings;
        if (!isStrict() && !isDefault()) {
          listings.skip();
          return;
        }
        NewListings.Found found = listings.find(session, plan);
        if (!found.isEmpty()) {
          consistentReads(Catalogs.configuration(session)).keepFiles(found);
        }
      } catch (UnknownSparkException | IOException e) {
        // The statement may never read the files. DROP TABLE must work on a damaged table.
        LOG.warn("A DataFrame gets its files in its first query, because they could not be listed"
            + " now: {}", e.toString());
      }
    }

    private boolean isStrict() {
      return setting(KEY).trim().equalsIgnoreCase("true");
    }

    /** Spark 3.3 lacks that field, and keeps its own listing. */
    private boolean isDefault() {
      return setting(KEY).trim().isEmpty() && !setting(ConfKeys.ENDPOINTS).trim().isEmpty()
          && SparkField.INDEX_OPTIONS.exists();
    }

    private static IllegalStateException unsupported(Throwable cause) {
      return new IllegalStateException("The query did not start, because " + KEY + " does not"
          + " support this version of Spark (" + cause + "). Set that key to false", cause);
    }

    private boolean recordsScans() {
      return !setting(ConfKeys.SPARK_STALE_READ_CHECK).trim().equalsIgnoreCase("false")
          && SparkRule.STALE_READS.isSupported();
    }

    private ConsistentReads consistentReads(Configuration conf) {
      return new ConsistentReads(
          session, conf, isStrict() ? ReadPolicy.STRICT : ReadPolicy.DEFAULT);
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      if (SKIPPED.contains(plan.nodeName())) {
        return plan;
      }
      if (!recordsScans()) {
        return withCommittedFiles(plan);
      }
      try {
        // The plan may have been analyzed before a STALE_READ.
        StaleReads.refresh(plan);
        LogicalPlan listed = withCommittedFiles(plan);
        StaleReads.record(session, listed);
        return listed;
      } catch (UnknownSparkException e) {
        throw new IllegalStateException("The query did not start, because "
            + ConfKeys.SPARK_STALE_READ_CHECK + " does not support this version of Spark. Set that"
            + " key to false", e);
      }
    }

    private LogicalPlan withCommittedFiles(LogicalPlan plan) {
      String value = setting(KEY).trim();
      boolean isStrict = !value.isEmpty();
      if (isStrict ? value.equalsIgnoreCase("false") : !isDefault()) {
        return plan;
      }
      try {
        if (SparkRule.CONSISTENT_READS.isSupported()) {
          SessionReads.of(session).newListings.planning();
        }
        if (!isStrict && !ScanSource.among(Plans.nodes(plan)).findAny().isPresent()) {
          return plan;
        }
        Configuration conf = Catalogs.configuration(session);
        conf.set(KEY, value);
        return SparkRule.CONSISTENT_READS.applies(conf, "Queries may see part of a job")
            ? consistentReads(conf).apply(plan) : plan;
      } catch (UnknownSparkException | LinkageError e) {
        if (isStrict) {
          throw unsupported(e);
        }
        LOG.warn("A query may see part of a job, because {} does not support this version of Spark"
            + " ({}). Set that key to false to turn this warning off", KEY, e.toString());
        return plan;
      } catch (IOException e) {
        throw new UncheckedIOException("The query did not start, because a consistent read is not"
            + " possible. " + e.getMessage() + ". To read the files as they are, set " + KEY
            + " to false", e);
      }
    }

    /** Every query calls this, so it does not copy Hadoop's configuration. */
    private String setting(String name) {
      for (String key : Arrays.asList(name, "spark.hadoop." + name)) {
        String value = session.conf().get(key, "");
        if (!value.isEmpty()) {
          return value;
        }
      }
      return session.sparkContext().hadoopConfiguration().get(name, "");
    }
  }

  /**
   * Plans commands. An empty result leaves the planning to Spark. Commands are changed only here,
   * after other extensions have seen and allowed them. See
   * docs/design/spark.md#commands-change-in-the-planner.
   */
  public static final class Planning extends SparkStrategy {
    private final SparkSession session;

    /** Spark creates one per session. */
    public Planning(SparkSession session) {
      this.session = session;
    }

    @Override
    public Seq<SparkPlan> apply(LogicalPlan plan) {
      try {
        return ByName.seq(plan(plan));
      } catch (UnknownSparkException | LinkageError e) {
        warn(plan, e);
        return ByName.seq(Collections.emptyList());
      } catch (IOException e) {
        throw new UncheckedIOException("The insert did not start, because the table could not be"
            + " read. Check the driver's access to it: " + e.getMessage(), e);
      }
    }

    private List<SparkPlan> plan(LogicalPlan plan) throws IOException {
      ReadRecorder.planning(session, plan);
      DropStatements.record(session, plan);
      if (SparkCommand.FILE_WRITE.is(plan)) {
        // Another thread's getOrCreate may have set the key again during earlier stages.
        S3aProtocol.displace(session);
        LogicalPlan write = adjusted(plan);
        return write == plan
            ? Collections.emptyList() : Collections.singletonList(new PlanLater(write));
      }
      if (SparkCommand.HIVE_INSERT.is(plan) && isAvailable(SparkRule.HIVE_TABLE)) {
        return new HiveInsertStrategy(session).planInsert(plan);
      }
      if (SparkCommand.HIVE_DIRECTORY.is(plan) && isAvailable(SparkRule.HIVE_DIRECTORY)) {
        return new HiveWrites(session).plan(plan);
      }
      if ((SparkCommand.TRUNCATE.is(plan) || SparkCommand.DROP_PARTITION.is(plan))
          && OwnDeletions.areRecorded(Catalogs.configuration(session))) {
        return DeletingCommand.plan(plan);
      }
      return new SaveAsTable(session).plan(plan);
    }

    /** The planner passes the result here again, and it must then stay as it is. */
    private LogicalPlan adjusted(LogicalPlan write) {
      Object mode = SparkMethod.SAVE_MODE.call(write);
      if ((mode == SaveMode.ErrorIfExists || mode == SaveMode.Ignore)
          && applies(SparkRule.EXISTING_PATHS, session,
              "The save modes errorifexists and ignore take a dead job's files for a table")) {
        return Undeclared.call(() -> ExistingPaths.check(session, write));
      }
      if (mode == SaveMode.Overwrite && applies(SparkRule.OTHER_BUCKETS, session,
          "A static overwrite of partitions in another bucket fails with \"Wrong FS\"")) {
        return new WriteRule(session).withOtherBuckets(write);
      }
      if (mode == SaveMode.Overwrite && SparkRule.COMMITTER_OVERWRITES.applies(
          Catalogs.configuration(session), "The committer classes may lose the old data")) {
        return CommitterOverwrites.keepOldData(session, write);
      }
      return write;
    }

    /** Does not warn, because the commit protocol warns about each write that is left to Hive. */
    private boolean isAvailable(SparkRule rule) {
      Configuration conf = Catalogs.configuration(session);
      return isProtocolOurs(conf) && rule.obstacle(conf) == null;
    }
  }

  /** Call this for each event of Spark's catalog. */
  public static void onCatalogEvent(ExternalCatalogEvent event) {
    String name = event.getClass().getSimpleName();
    try {
      if (name.matches("(DropTable|DropDatabase|RenameTable)(Pre)?Event")) {
        SparkSession session = SparkSession.active();
        if (OwnDeletions.areRecorded(Catalogs.configuration(session))) {
          CatalogDeletions.onEvent(session, event);
        }
      }
    } catch (UnknownSparkException e) {
      LOG.warn("A keyed write may fail after this change of the catalog, because it could not be"
          + " recorded: event={} error={}", event, e.toString());
    }
  }

  private static boolean applies(SparkRule rule, SparkSession session, String consequence) {
    Configuration conf = Catalogs.configuration(session);
    return isProtocolOurs(conf) && rule.applies(conf, consequence);
  }

  static boolean isProtocolOurs(Configuration conf) {
    return new SparkSettings(key -> conf.get(key, "")).isProtocolOurs();
  }

  static void warn(LogicalPlan plan, Throwable error) {
    LOG.warn("Commitbridge does not know this version of Spark, so the write uses Spark's own"
        + " command: command={} error={}", plan.getClass().getName(), error.toString());
  }
}

package io.commitbridge.internal.spark;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.settings.UnknownKeys;
import io.commitbridge.internal.spark.internals.SparkCommand;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.internals.UnknownSparkException;
import io.commitbridge.internal.spark.keys.KeyedWrites;
import io.commitbridge.internal.spark.options.IgnoredOptions;
import io.commitbridge.internal.spark.options.StatementOptions;
import io.commitbridge.internal.spark.rewrites.OverwriteCheck;
import io.commitbridge.internal.spark.setup.CheckpointManager;
import io.commitbridge.internal.spark.setup.S3aProtocol;
import io.commitbridge.internal.spark.setup.SparkSettings;
import java.io.IOException;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Function1;

/**
 * The analyzer's rules for the options and the key of a statement. As in {@link GuardedRules}, they
 * load a rule's code only after {@link SparkRule} has checked it.
 */
public final class StatementRules {
  private static final Logger LOG = LoggerFactory.getLogger(StatementRules.class);

  private StatementRules() {}

  /**
   * Runs before Spark's own rules, which discard the options of {@code INSERT … WITH (…)}, and open
   * the log of a stream's sink.
   */
  public static final class Hints extends Rule<LogicalPlan> {
    private final SparkSession session;

    private Hints(SparkSession session) {
      this.session = session;
    }

    /** Spark 3 has neither this kind of rule nor that syntax. */
    public static void inject(SparkSessionExtensions extensions) {
      Function1<SparkSession, Rule<LogicalPlan>> builder = Hints::new;
      try {
        SparkMethod.INJECT_HINT_RULE.call(extensions, builder);
      } catch (UnknownSparkException e) {
        LOG.debug("This Spark has no hint resolution rules: {}", e.toString());
      }
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      CheckpointManager.checkThread(session);
      return withOptions(plan);
    }

    private static LogicalPlan withOptions(LogicalPlan plan) {
      return SparkRule.STATEMENT_OPTIONS.isSupported() ? StatementOptions.resolve(plan) : plan;
    }
  }

  /** Checks a table's write before Spark replaces its options with those of the table. */
  public static final class Resolution extends Rule<LogicalPlan> {
    private final SparkSession session;

    /** Spark creates one per session. */
    public Resolution(SparkSession session) {
      this.session = session;
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      try {
        S3aProtocol.displace(session);
        if (SparkCommand.CREATE_TABLE.is(plan) || SparkCommand.SAVE_AS_TABLE.is(plan)) {
          KeyedWrites.checkTable(session, plan);
          if (SparkRule.STATEMENT_OPTIONS.isSupported()) {
            IgnoredOptions.refuseNamedPartitions(session, plan);
          }
        }
        if (SparkCommand.CREATE_TABLE.is(plan) && SparkRule.STATEMENT_OPTIONS.isSupported()) {
          IgnoredOptions.checkTable(session, plan);
        }
        if (SparkRule.STATEMENT_OPTIONS.isSupported()) {
          StatementOptions.recoverDiscarded(session, plan);
        }
      } catch (UnknownSparkException | LinkageError e) {
        GuardedRules.warn(plan, e);
      } catch (IOException e) {
        throw Undeclared.raise(e);
      }
      return Hints.withOptions(plan);
    }
  }

  /** Checks analyzed commands, and gives writes the options of their statements. */
  public static final class Analysis extends Rule<LogicalPlan> {
    private final SparkSession session;

    /** Spark creates one per session. */
    public Analysis(SparkSession session) {
      this.session = session;
    }

    @Override
    public LogicalPlan apply(LogicalPlan plan) {
      return check(plan, true);
    }

    private LogicalPlan check(LogicalPlan plan, boolean isStatement) {
      boolean isFileWrite = SparkCommand.FILE_WRITE.is(plan);
      boolean takesOptions = SparkRule.STATEMENT_OPTIONS.isSupported();
      try {
        if (!isFileWrite && !SparkCommand.HIVE_INSERT.is(plan)) {
          if (isStatement && takesOptions) {
            IgnoredOptions.check(plan);
          }
          // Only the branches of a multi-insert and the body of WITH can be commands too.
          return plan.mapChildren(child -> check(child, child instanceof Command));
        }
        LogicalPlan write = takesOptions ? withOptions(session, plan, isFileWrite) : plan;
        if (isFileWrite) {
          KeyedWrites.checkFiles(session, write);
          OverwriteCheck.requireProtocol(session, write);
        }
        return write;
      } catch (UnknownSparkException | LinkageError e) {
        GuardedRules.warn(plan, e);
        return plan;
      } catch (IOException e) {
        throw Undeclared.raise(e);
      }
    }
  }

  /** Moves the options from the query of a file source write or a Hive insert to that command. */
  private static LogicalPlan withOptions(
      SparkSession session, LogicalPlan write, boolean isFileWrite) throws IOException {
    Map<String, String> options = StatementOptions.in(write);
    UnknownKeys.refuseNearMisses(options.keySet());
    if (isFileWrite) {
      IgnoredOptions.checkFiles(session, write);
    }
    if (!SparkSettings.of(session).isProtocolOurs()) {
      IgnoredOptions.checkOtherProtocol(write, options);
    }
    if (options.isEmpty()) {
      return write;
    }
    StatementOptions.requireOwnPartitions(write);
    if (isFileWrite) {
      return StatementOptions.addTo(StatementOptions.withoutHints(write), options);
    }
    if (!SparkRule.HIVE_TABLE.isSupported()) {
      String cause = "this version of Spark leaves the insert to Hive. Use a supported version";
      throw options.containsKey(ConfKeys.REPLACE_PARTITIONS)
          ? ReplacePartitions.refusal("this Hive table", cause)
          : IdempotencyKey.refusal("this Hive table", cause);
    }
    Configuration conf =
        (Configuration) SparkMethod.STAGING_CONF.call(SparkMethod.INSERT_STAGING.call(write));
    options.forEach(conf::set);
    return StatementOptions.withoutHints(write);
  }
}

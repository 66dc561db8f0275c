package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.Command;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Records what the check of a later overwrite needs to know. These methods never fail, because
 * most statements that call them are followed by no such overwrite.
 */
public final class ReadRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(ReadRecorder.class);

  private ReadRecorder() {}

  private interface Step {
    void run(Configuration conf) throws IOException;
  }

  /** Call this for each plan that reaches the planner. A whole query has a special root. */
  public static void planning(SparkSession session, LogicalPlan plan) {
    if (!plan.nodeName().equals("ReturnAnswer") || !SparkRule.LOST_UPDATES.isSupported()) {
      return;
    }
    if (Plans.nodes(plan).stream().anyMatch(HiveTableRelation.class::isInstance)
        && (plan.find(Command.class::isInstance).isDefined() || SparkFrame.CHECKPOINT.isOnStack()
            || SparkFrame.CACHE.isOnStack())) {
      record(Catalogs.configuration(session), conf -> HiveListing.addTo(plan, session, conf));
    }
    // The planned query may be a cache that Spark fills again after the refused write itself.
    LogicalPlan statement = new RunningStatement(session).root();
    if (statement != null) {
      Copies.of(session).noteRead(() -> QueryInputs.rootsOf(Plans.nodes(statement)));
    }
    ReturnedQuery.of(plan, statement).ifPresent(
        query -> record(Catalogs.configuration(session), conf -> query.record(session, conf)));
  }

  /** Call this for each analyzed plan. Spark analyzes a checkpoint's result while it runs. */
  public static void analyzed(SparkSession session, LogicalPlan plan) {
    if (plan instanceof LogicalRelation && SparkRule.LOST_UPDATES.isSupported()) {
      SeveralPaths.analyzed(session, plan);
    }
    if (plan instanceof LogicalRDD && SparkFrame.CHECKPOINT.isOnStack()) {
      record(Catalogs.configuration(session),
          conf -> recordCopy(session, null, null, ((LogicalRDD) plan).rdd(), conf));
    }
  }

  /** Call this after the commit of each write, whichever protocol has committed it. */
  public static void written(Path path, RunningWrite write, Configuration jobConf) {
    record(jobConf, conf -> {
      Option<SparkSession> session = SparkSession.getActiveSession();
      if (session.isEmpty()) {
        return;
      }
      HiveInsert hive = new HiveInsert(conf);
      Path output = hive.isBridged() ? hive.directory() : Destination.qualify(path, conf);
      if (Destination.isHivesName(output)) {
        // Hive is about to move the files from its staging directory into the table.
        output = output.getParent().getParent();
        History.OF_DRIVER.add(new FinishedJob(
            WriteAuthor.of(session.get()), output, write.id, true, FinishedJob.NO_QUERY, 0));
      }
      recordCopy(session.get(), Place.of(output), write.idInNames(conf), null, conf);
    });
  }

  /** Records the running query's output: either the files of a write, or a checkpoint's RDD. */
  private static void recordCopy(
      SparkSession session, Place place, String id, Object rdd, Configuration conf) {
    QueryExecution query = new RunningStatement(session).execution();
    if (query == null) {
      return;
    }
    QueryInputs inputs = new QueryInputs(query);
    List<ExecutedScan> scans = inputs.scans();
    Copy copy = copyOf(session, scans, inputs.copies(session, scans, conf).keySet(), conf);
    copy.place = place;
    copy.id = id;
    copy.sources = inputs.sources();
    Copies.of(session).add(copy, rdd);
  }

  /** Keeps only the scans of places that the daemon serves. */
  static Copy copyOf(
      SparkSession session, List<ExecutedScan> scans, Set<Set<Copy>> inputs, Configuration conf) {
    List<EarlierScan> earlier = new ArrayList<>();
    for (ExecutedScan scan : scans) {
      if (scan.places.paths().stream().anyMatch(it -> Destination.isBridged(it, conf))) {
        scan.scope(session).ifPresent(scope -> earlier.add(new EarlierScan(scan, scope)));
      }
    }
    return new Copy(WriteAuthor.of(session), earlier,
        inputs.stream().flatMap(Set::stream).collect(Collectors.toSet()));
  }

  private static void record(Configuration conf, Step step) {
    try {
      if (SparkRule.LOST_UPDATES.obstacle(conf) == null) {
        step.run(conf);
      }
    } catch (Exception | LinkageError e) {
      // Scala declares no exceptions, so Spark and its catalog may throw any.
      LOG.warn("An overwrite with the rows of this query will not be checked for lost updates,"
          + " because its reads could not be recorded: {}", e.toString());
    }
  }
}

package io.commitbridge.internal.rules;

import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PruneFileSourcePartitions;
import scala.Function;
import scala.Function1;
import scala.Option;

/** Gives all file scans of a query the files from one call of ListCommittedFiles. */
@CallsByName(".catalyst.plans.logical.LogicalPlan transformUpWithSubqueries(PartialFunction)")
final class ConsistentReads {
  private ConsistentReads() {}

  static LogicalPlan apply(LogicalPlan query, Configuration conf)
      throws ReflectiveOperationException, IOException {
    // Spark prunes only after this rule, but the daemon should list only the needed partitions.
    LogicalPlan plan = PruneFileSourcePartitions.apply(query);
    UncoveredScans uncovered = new UncoveredScans(conf);
    Map<LogicalPlan, FileScan> scans = new IdentityHashMap<>();
    Set<Path> directories = new LinkedHashSet<>();
    for (LogicalPlan node : nodes(plan)) {
      if (node instanceof LogicalRelation
          && ((LogicalRelation) node).relation() instanceof HadoopFsRelation) {
        FileScan scan = new FileScan((LogicalRelation) node, conf, uncovered);
        scans.put(node, scan);
        directories.addAll(scan.directories());
      } else {
        uncovered.warnIfFileScan(node);
      }
    }
    if (directories.isEmpty()) {
      return plan;
    }
    Map<Path, List<FileStatus>> listing = new DaemonClient(new Settings(conf), Progress.NONE)
        .listCommittedFiles(new ArrayList<>(directories));
    // All scans share the ID, so that Spark can still reuse the result of an equal scan.
    String listingId = UUID.randomUUID().toString();
    Map<LogicalPlan, LogicalPlan> replacements = new IdentityHashMap<>();
    for (Map.Entry<LogicalPlan, FileScan> scan : scans.entrySet()) {
      replacements.put(scan.getKey(), scan.getValue().withFiles(listing, listingId));
    }
    return replace(plan, node -> Option.apply(replacements.get(node)));
  }

  private static List<LogicalPlan> nodes(LogicalPlan plan) throws ReflectiveOperationException {
    List<LogicalPlan> nodes = new ArrayList<>();
    replace(plan, node -> {
      nodes.add(node);
      return Option.empty();
    });
    return nodes;
  }

  private static LogicalPlan replace(LogicalPlan plan,
      Function1<LogicalPlan, Option<LogicalPlan>> replacement) throws ReflectiveOperationException {
    return (LogicalPlan)
        ByName.call(plan, "transformUpWithSubqueries", Function.unlift(replacement));
  }
}

package io.commitbridge.internal.rules;

import io.commitbridge.internal.engine.RunningStatement;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.Dependency;
import org.apache.spark.rdd.HadoopRDD;
import org.apache.spark.rdd.NewHadoopRDD;
import org.apache.spark.rdd.ParallelCollectionRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.LocalRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.SQLExecutionRDD;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out where the rows of a write come from, to tell a compaction from a deletion. */
@CallsByName("org.apache.spark.rdd.RDD dependencies()")
final class WriteSources {
  private static final Logger LOG = LoggerFactory.getLogger(WriteSources.class);
  private static final Pattern GLOB = Pattern.compile("[*?\\[{]");

  private final Set<Path> scanned = new HashSet<>();
  /** An RDD may have read these long ago, and have kept the rows in a cache or a shuffle. */
  private final Set<Path> readByRdds = new HashSet<>();
  private boolean hasHiddenSource;
  private boolean hasLocalRows;

  private WriteSources() {}

  /** Returns the sources of the running statement, in the form that DeletionHistory takes. */
  static Map<String, Long> of(SparkSession session) {
    WriteSources found = new WriteSources();
    Map<String, Long> sources = new HashMap<>();
    try {
      LogicalPlan statement = new RunningStatement(session).plan();
      if (statement != null) {
        found.addPlan(statement);
      }
      if (found.hasHiddenSource && !StaleReads.hasRecorded(session)) {
        DeletionHistory.OWN.missedScans();
      }
    } catch (ReflectiveOperationException | LinkageError e) {
      LOG.debug("The sources of the write are unknown: {}", e.toString());
      found.hasHiddenSource = true;
      DeletionHistory.OWN.missedScans();
    }
    long now = System.nanoTime();
    widened(found.scanned).forEach(root -> sources.put(ReadHistory.placeOf(root), now));
    widened(found.readByRdds)
        .forEach(root -> sources.put(ReadHistory.placeOf(root), DeletionHistory.LONG_AGO));
    if (found.hasHiddenSource) {
      sources.put(DeletionHistory.ANY_SCAN, now);
    }
    if (found.hasLocalRows) {
      sources.put(DeletionHistory.DRIVER, now);
    }
    return sources;
  }

  private void addPlan(LogicalPlan plan) throws ReflectiveOperationException {
    for (LogicalPlan node : Plans.nodes(plan)) {
      HadoopFsRelation files = Plans.fileSource(node);
      if (files != null) {
        scanned.addAll(Plans.roots(files.location()));
      } else if (node instanceof HiveTableRelation) {
        ((HiveTableRelation) node).tableMeta().storage().locationUri()
            .foreach(uri -> scanned.add(new Path(uri)));
      } else if (node instanceof LocalRelation) {
        // The rows of a VALUES clause have a position in the text of their statement.
        hasLocalRows |= node.origin().line().isEmpty() && !node.maxRows().contains(0L);
      } else if (node instanceof LogicalRDD) {
        addLineage(((LogicalRDD) node).rdd());
      } else if (node instanceof ExternalRDD) {
        addLineage(((ExternalRDD<?>) node).rdd());
      }
    }
  }

  /** A lineage can be too deep for recursion. */
  private void addLineage(RDD<?> last) throws ReflectiveOperationException {
    Set<Integer> seen = new HashSet<>();
    Deque<RDD<?>> pending = new ArrayDeque<>(Collections.singleton(last));
    while (!pending.isEmpty()) {
      RDD<?> rdd = pending.pop();
      if (!seen.add(rdd.id())) {
        continue;
      }
      // A checkpoint has no lineage, and that of a query lacks its broadcasts and subqueries.
      hasHiddenSource |= rdd.isCheckpointed() || rdd instanceof SQLExecutionRDD;
      hasLocalRows |= rdd instanceof ParallelCollectionRDD;
      if (rdd instanceof HadoopRDD) {
        addInputs(((HadoopRDD<?, ?>) rdd).getConf());
      } else if (rdd instanceof NewHadoopRDD) {
        addInputs(((NewHadoopRDD<?, ?>) rdd).getConf());
      } else {
        List<Dependency<?>> parents = ByName.list(ByName.call(rdd, "dependencies"));
        parents.forEach(parent -> pending.push(parent.rdd()));
      }
    }
  }

  private void addInputs(Configuration conf) {
    for (Path input : FileInputFormat.getInputPaths(new JobConf(conf))) {
      Path directory = input;
      while (GLOB.matcher(directory.toUri().getPath()).find()) {
        directory = directory.getParent();
      }
      readByRdds.add(directory);
    }
  }

  /** Replaces a long list of files or partitions with the directories above them. */
  private static Set<Path> widened(Set<Path> paths) {
    if (paths.size() <= DeletionHistory.MAX_SOURCES || paths.stream().allMatch(Path::isRoot)) {
      return paths;
    }
    int depth = paths.stream().mapToInt(Path::depth).max().getAsInt();
    return widened(paths.stream().map(path -> path.depth() == depth ? path.getParent() : path)
        .collect(Collectors.toSet()));
  }
}

package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.apache.spark.Dependency;
import org.apache.spark.rdd.HadoopRDD;
import org.apache.spark.rdd.NewHadoopRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.ExternalRDD;
import org.apache.spark.sql.execution.LogicalRDD;

/** The RDDs from which a query takes rows. A plan does not show which files they read. */
final class RddInputs {
  private RddInputs() {}

  /** Whether one of them reads files, as {@code sc.textFile} does. */
  static boolean readFiles(LogicalPlan query) {
    Deque<RDD<?>> waiting = new ArrayDeque<>();
    for (LogicalPlan node : Plans.nodes(query)) {
      if (node instanceof LogicalRDD) {
        waiting.add(((LogicalRDD) node).rdd());
      } else if (node instanceof ExternalRDD) {
        waiting.add(((ExternalRDD<?>) node).rdd());
      }
    }
    Set<Integer> seen = new HashSet<>();
    for (RDD<?> rdd = waiting.poll(); rdd != null; rdd = waiting.poll()) {
      if (rdd instanceof HadoopRDD || rdd instanceof NewHadoopRDD) {
        return true;
      }
      if (seen.add(rdd.id())) {
        SparkMethod.DEPENDENCIES.<Dependency<?>>list(rdd).forEach(it -> waiting.add(it.rdd()));
      }
    }
    return false;
  }
}

package io.commitbridge.internal.spark.consistent;

import com.google.common.collect.MapMaker;
import io.commitbridge.internal.spark.internals.Plans;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;

/** Notices when Spark has listed the files of a session's relation. Spark has no hook for that. */
public final class NewListings {
  private final Set<HadoopFsRelation> seen =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());
  /** The session's indexes, each with the listing that Spark had when it was last checked. */
  private final Map<InMemoryFileIndex, Object> checked = new MapMaker().weakKeys().makeMap();

  /**
   * Returns the relations that Spark has listed since the last call: the new ones in an analyzed
   * plan, and those that an earlier statement has refreshed.
   */
  public List<HadoopFsRelation> find(LogicalPlan plan) {
    for (LogicalPlan node : Plans.nodes(plan)) {
      HadoopFsRelation relation = Plans.fileSource(node);
      if (relation != null && !node.isStreaming()
          && relation.location().getClass() == InMemoryFileIndex.class) {
        seen.add(relation);
      }
    }
    List<HadoopFsRelation> found = new ArrayList<>();
    for (HadoopFsRelation relation : seen) {
      InMemoryFileIndex index = (InMemoryFileIndex) relation.location();
      Object files = index.leafFiles();
      if (checked.put(index, files) != files) {
        found.add(relation);
      }
    }
    return found;
  }
}

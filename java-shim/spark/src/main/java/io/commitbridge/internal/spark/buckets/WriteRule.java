package io.commitbridge.internal.spark.buckets;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;

/** The rule behind {@link ConfKeys#SPARK_OTHER_BUCKETS}. */
public final class WriteRule {
  private final SparkSession session;

  public WriteRule(SparkSession session) {
    this.session = session;
  }

  /** Lets the overwrite of a table find its partitions wherever they lie. */
  public LogicalPlan withOtherBuckets(LogicalPlan plan) {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) plan;
    Path path = write.outputPath();
    Configuration conf = Catalogs.configuration(session);
    if (write.dynamicPartitionOverwrite()
        || write.options().valuesIterator().contains(AnyBucketFileSystem.class.getName())
        || write.catalogTable().isEmpty()
        || write.catalogTable().get().partitionSchema().fields().length == 0
        || !Destination.isBridged(path, conf)) {
      return plan;
    }
    Map<String, String> added = new TreeMap<>();
    AnyBucketFileSystem.choose(Destination.scheme(path, conf), conf, added);
    return Plans.withOptions(plan, added);
  }
}

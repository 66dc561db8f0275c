package io.commitbridge.it.differential;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.util.QueryExecutionListener;

/** The step {@code watch}: reports a statement's metastore calls, and what a listener sees. */
public final class WatchStep {
  private static final String AUDIT = "org.apache.hadoop.hive.metastore.HiveMetaStore.audit";

  private WatchStep() {}

  /** Runs the step and adds {@code calls} and {@code plans} to its result. */
  public static void run(SparkSession spark, JsonNode step, ObjectNode result) throws Exception {
    ObjectNode plans = result.putObject("plans");
    spark.listenerManager().register(new QueryExecutionListener() {
      @Override
      public void onSuccess(String action, QueryExecution execution, long nanos) {
        plans.put("analyzed", execution.analyzed().simpleString(100));
        plans.put("optimized", execution.optimizedPlan().simpleString(100));
        plans.put("executed", execution.executedPlan().toString());
      }

      @Override
      public void onFailure(String action, QueryExecution execution, Exception error) {}
    });
    ArrayNode calls = result.putArray("calls");
    try (JarLog log = new JarLog(AUDIT, line -> calls.add(line.split("cmd=")[1].split("\\W")[0]))) {
      spark.sql(step.get("sql").asText());
    }
    spark.sparkContext().listenerBus().waitUntilEmpty(120_000);
  }
}

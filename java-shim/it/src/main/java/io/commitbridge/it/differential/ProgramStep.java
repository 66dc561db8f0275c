package io.commitbridge.it.differential;

import static org.apache.commons.lang3.reflect.MethodUtils.invokeMethod;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.commitbridge.it.SparkJob;
import io.commitbridge.it.matrix.MatrixStep;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;

/**
 * The step {@code program}: runs statements in one session and continues after a failure. For each
 * statement it reports the error, the jar's log lines and, if asked to, the resulting state.
 */
public final class ProgramStep {
  private ProgramStep() {}

  /** Runs the step and adds {@code statements} to its result. */
  public static void run(SparkSession spark, JsonNode step, ObjectNode result) throws IOException {
    // Direct calls of the catalog read the settings of the active session.
    SparkSession.setActiveSession(spark);
    ArrayNode results = result.putArray("statements");
    Tables tables = new Tables(spark, step);
    Frames frames = new Frames(spark, tables, step.get("database").asText());
    for (JsonNode statement : step.get("statements")) {
      ObjectNode outcome = results.addObject();
      try (JarLog log = new JarLog(outcome.putArray("log")::add);
          Inspector.Watch watch = new Inspector.Watch(
              spark, statement.path("denies").asText(), outcome.putArray("inspected")::add)) {
        if (statement.path("collects").asBoolean()) {
          spark.sql(statement.get("sql").asText()).collectAsList();
        } else if (statement.has("sql")) {
          spark.sql(statement.get("sql").asText());
        } else if (statement.has("put")) {
          put(spark, statement.get("put"));
        } else if (statement.has("metastore")) {
          alterInMetastore(spark, step.get("database").asText(), statement.get("metastore"));
        } else {
          MatrixStep.save(spark, statement.get("save"));
        }
      } catch (Exception | AssertionError e) {
        outcome.put("error", SparkJob.messages(e));
      }
      if (statement.has("save") && !statement.get("save").has("table")) {
        tables.noteWriteByPath();
      }
      statement.path("holds").forEach(source -> frames.hold(source.asText()));
      if (statement.path("reuses").asBoolean()) {
        frames.reuse(outcome.putArray("frames"));
      }
      if (statement.get("observe").asBoolean()) {
        State state = new State(spark, tables, outcome.putArray("state")::add);
        state.addTables(step.get("database").asText());
        for (JsonNode directory : step.get("directories")) {
          state.addFiles(directory.asText());
        }
      }
    }
    // All sessions share the cache, and each later write would search it.
    spark.catalog().clearCache();
  }

  /** Changes the table {@code t} behind Spark's back, as Hive's own tools do. */
  private static void alterInMetastore(SparkSession spark, String database, JsonNode change)
      throws ReflectiveOperationException {
    Object client = invokeMethod(spark.sharedState().externalCatalog().unwrapped(), "client");
    Object raw = invokeMethod(client, "getRawHiveTable", database, "t");
    Object table = invokeMethod(raw, true, "rawTable");
    if (change.has("location")) {
      invokeMethod(table, "setDataLocation", new Path(change.get("location").asText()));
    } else {
      invokeMethod(table, "setProperty", change.get("key").asText(), change.get("value").asText());
    }
    invokeMethod(client, "alterTableProps", raw, invokeMethod(raw, true, "hiveTableProps"));
  }

  private static void put(SparkSession spark, JsonNode file) throws IOException {
    Path path = new Path(file.get("path").asText());
    try (OutputStream out =
        path.getFileSystem(spark.sparkContext().hadoopConfiguration()).create(path)) {
      out.write(file.get("text").asText().getBytes(StandardCharsets.UTF_8));
    }
  }
}

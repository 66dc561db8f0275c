package io.commitbridge.it.differential;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.commitbridge.it.matrix.MatrixStep;
import io.commitbridge.it.statements.Scenario;
import io.commitbridge.it.statements.StatementProof;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.SparkSession;

/** The step {@code proof}: runs one scenario of {@link StatementProof}, or races its statements. */
public final class ProofStep {
  private static final ObjectMapper JSON = new ObjectMapper();

  private ProofStep() {}

  public static void run(SparkSession spark, JsonNode step, ObjectNode result)
      throws IOException, ReflectiveOperationException {
    Map<String, String> conf = new HashMap<>();
    step.path("conf").fields()
        .forEachRemaining(it -> conf.put(it.getKey(), it.getValue().asText()));
    List<Scenario.Statement> rivals = new ArrayList<>();
    step.get("rivals").forEach(rival -> rivals.add(statement(JSON.createArrayNode().add(rival))));
    Scenario scenario = new Scenario(statement(step.get("before")),
        statement(JSON.createArrayNode().add(step.get("statement"))), rivals);
    try (StatementProof proof =
        new StatementProof(spark, conf, step.get("root").asText(), step.get("proxy").asText())) {
      if (step.has("rounds")) {
        ObjectNode races = result.putObject("races");
        int rounds = step.get("rounds").asInt();
        races.set("bridged", JSON.valueToTree(proof.race(scenario, false, rounds)));
        races.set("stock", JSON.valueToTree(proof.race(scenario, true, rounds)));
      } else {
        int every = step.get("every").asInt();
        int offset = step.get("seed").asInt() % every;
        result.set("proof", JSON.valueToTree(proof.prove(scenario, i -> i % every == offset)));
      }
    }
  }

  private static Scenario.Statement statement(JsonNode statements) {
    return (session, table) -> {
      try {
        for (JsonNode each : JSON.readTree(table.expand(statements.toString()))) {
          if (each.has("sql")) {
            session.sql(each.get("sql").asText());
          } else {
            MatrixStep.save(session, each.get("save"));
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }
}

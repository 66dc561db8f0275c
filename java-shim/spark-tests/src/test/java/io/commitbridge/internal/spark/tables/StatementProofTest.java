package io.commitbridge.internal.spark.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.it.statements.Scenario;
import io.commitbridge.it.statements.Scenario.Statement;
import io.commitbridge.it.statements.StatementProof;
import io.commitbridge.testing.SharedSpark;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A sample of the proof, on Spark's own catalog. statements.test.ts has the whole proof. */
class StatementProofTest {
  private static final int SEED = Math.floorMod(
      System.getenv().getOrDefault("COMMITBRIDGE_TEST_SEED", "").hashCode(), 6);

  private static Statement save(String columns, int first, String... partitionBy) {
    return (session, table) -> session.range(first, first + 2, 1, 1).selectExpr(columns.split(";"))
        .write().format("json").mode("overwrite").partitionBy(partitionBy)
        .saveAsTable(table.expand("$db.t"));
  }

  private static void prove(Statement before, Statement statement, Statement rival)
      throws Exception {
    String proxy = SharedSpark.REPOSITORY.resolve("test/support/daemon/call-proxy.mjs").toString();
    try (StatementProof proof =
        new StatementProof(SharedSpark.session(), Map.of(), SharedSpark.ROOT_URI, proxy)) {
      StatementProof.Report report =
          proof.prove(new Scenario(before, statement, List.of(rival)), i -> i % 6 == SEED);
      assertEquals(List.of(), report.violations);
      assertTrue(report.states > 10, "states: " + report.states);
    }
  }

  @Test
  void anOverwriteThatRenamesAColumn() throws Exception {
    prove(save("id", 0), save("id a", 10), save("id b", 20));
  }

  @Test
  void anOverwriteWithOtherPartitions() throws Exception {
    prove(save("id;id p", 0, "p"), save("id + 10 id;id p", 1, "p"), save("id;id p", 20, "p"));
  }
}

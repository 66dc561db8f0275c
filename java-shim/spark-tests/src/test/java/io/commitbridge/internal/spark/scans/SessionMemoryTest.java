package io.commitbridge.internal.spark.scans;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.commitbridge.testing.SharedSpark;
import java.util.UUID;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;

class SessionMemoryTest {
  private final SparkSession session = SharedSpark.session();

  @Test
  void cloneSharesTheMemoryAndNewSessionDoesNot() {
    session.sql("select 1");
    SparkSession clone = ((org.apache.spark.sql.classic.SparkSession) session).cloneSession();
    assertSame(SessionMemory.of(session), SessionMemory.of(clone));
    assertNotSame(SessionMemory.of(session), SessionMemory.of(session.newSession()));
  }

  @Test
  void dataFrameKeepsItsFilesAfterTheProgramHasClearedItsListeners() {
    String table = SharedSpark.ROOT_URI + "/" + UUID.randomUUID();
    session.sql("select 'old'").write().text(table);
    Dataset<Row> frame = session.read().text(table);
    session.listenerManager().clear();
    session.sql("select 'new'").write().mode("append").text(table);
    assertEquals(1, frame.count());
  }
}

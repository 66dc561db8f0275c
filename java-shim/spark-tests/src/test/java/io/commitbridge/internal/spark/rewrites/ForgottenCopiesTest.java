package io.commitbridge.internal.spark.rewrites;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.internal.spark.scans.SessionMemory;
import java.io.IOException;
import java.util.List;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The session of these tests remembers only its latest copy. */
class ForgottenCopiesTest extends RewriteScene {
  @BeforeEach
  void shrinkMemory() {
    SessionMemory.of(spark).part(Copies.class, () -> new Copies(1));
  }

  private Dataset<Row> forgotten(String way) {
    Dataset<Row> old = through(way, read());
    spark.range(1).localCheckpoint();
    return old;
  }

  @ParameterizedTest
  @ValueSource(strings = {"files", "checkpoint", "rdd", "driver"})
  void anAppendFailsTheOverwriteUntilTheCopyIsMadeAgain(String way) throws IOException {
    Dataset<Row> old = forgotten(way);
    append(9, 1);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    overwrite(through(way, read())).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void theOnlyWriterIsNotRefused() throws IOException {
    Dataset<Row> old = forgotten("checkpoint");
    overwrite(old.where("p = 1")).csv(path);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L), ids());
  }

  @Test
  void anOlderPartitionThatAForgottenScanLeftOutIsNotMissed() throws IOException {
    append(9, 3);
    through("driver", read().where("p = 1"));
    Dataset<Row> day = through("driver", read().where("p = 3"));
    spark.range(1).localCheckpoint();
    dynamic(day).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void anRddOfOtherFilesIsNotTakenForAForgottenOne() throws IOException {
    values("(5, 5)").write().json(path + "-source");
    forgotten("rdd");
    append(9, 1);
    overwrite(through("rdd", spark.read().schema(SCHEMA).json(path + "-source"))).csv(path);
    assertEquals(List.of(5L), ids());
  }

  @Test
  void theOnlyCopyIsPublishedBesideAnAppend() throws IOException {
    Dataset<Row> old = forgotten("checkpoint");
    FileUtil.fullyDelete(directory.toFile());
    append(9, 1);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }
}

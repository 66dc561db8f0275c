package io.commitbridge.internal.spark.rewrites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An overwrite fails if it would delete rows that its input has missed, and only then. */
class MissedRowsTest extends RewriteScene {
  private static final String KEEP = "commitbridge.keep-new-files";

  @ParameterizedTest
  @CsvSource({"scan, p=03", "files, p=03", "scan, p=+3"})
  void aRewriteMustNotGiveAPartitionASecondDirectory(String way, String spelling)
      throws IOException {
    put(spelling + "/a.csv", 3);
    Dataset<Row> rows = through(way, read().where("p = 3"));
    assertFails("has read .*\\Q" + spelling, () -> dynamic(rows).csv(path));
    assertEquals(List.of(1L, 2L, 3L), ids());
    overwrite(through(way, read())).csv(path);
    assertEquals(List.of(1L, 2L, 3L), ids());
  }

  @Test
  void aCopyMayRespellAPartitionThatIsGone() throws IOException {
    put("p=03/a.csv", 3);
    Dataset<Row> rows = through("checkpoint", read());
    FileUtil.fullyDelete(directory.toFile());
    dynamic(rows).csv(path);
    assertEquals(List.of(1L, 2L, 3L), ids());
  }

  @Test
  void aPartitionCanBeCopiedToItsUsualSpelling() throws IOException {
    put("p=03/a.csv", 3);
    spark.read().csv(path + "/p=03").write().mode("overwrite").csv(path + "/p=3");
    FileUtil.fullyDelete(directory.resolve("p=03").toFile());
    assertEquals(List.of(1L, 2L, 3L), ids());
  }

  @Test
  void aColumnOfStringsKeepsItsSpellings() throws IOException {
    put("p=01/a.csv", 3);
    dynamic(spark.read().schema("id long, p string").csv(path).where("id != 3")).csv(path);
    assertEquals(List.of(1L, 2L, 3L), ids());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCompactionDeletesOnlyWhatItHasRead(boolean isByName) throws IOException {
    Dataset<Row> day = (isByName ? createTable() : read()).where("p = 1");
    assertFails("has not read .*p=2.*partitionOverwriteMode",
        () -> overwrite(day).option(KEEP, true).csv(path));
    dynamic(day).option(KEEP, true).csv(path);
    assertEquals(List.of(1L, 2L), ids());
  }

  @ParameterizedTest
  @ValueSource(strings = {"scan", "files"})
  void subdirectoriesThatSparkIgnoresAreNotDeleted(String way) throws IOException {
    put("p=1/HIVE_UNION_SUBDIR_1/a.csv", 3);
    Dataset<Row> day = through(way, createTable().where("p = 1"));
    assertFails("STALE_READ.*recursiveFileLookup", () -> dynamic(day).csv(path));
    Dataset<Row> flat = spark.read().schema("id long").csv(path + "/p=1");
    assertFails("STALE_READ", () -> flat.write().mode("overwrite").csv(path + "/p=1"));
    spark.read().option("recursiveFileLookup", true).csv(path + "/p=1").write().mode("overwrite")
        .csv(path + "/p=1");
    assertEquals(List.of(1L, 2L, 3L), ids());
  }

  @Test
  void aRefusalGivesOnlyTheRemediesThatApply() throws IOException {
    Dataset<Row> table = createTable();
    table.count();
    append(9, 1);
    String late = assertFails("STALE_READ.*REFRESH TABLE", () -> overwrite(table).csv(path));
    assertFalse(late.matches("(?s).*(PARTITION|mergeSchema|copy).*"), late);
    put("p=0/expired.csv", 0);
    String dropped = assertFails("STALE_READ.*ADD PARTITION.*would bring its rows back",
        () -> overwrite(spark.table(name)).csv(path));
    assertFalse(dropped.matches("(?s).*(RECOVER|REFRESH|keep-new-files|again).*"), dropped);
    assertTrue(dropped.split(" ").length < 80, dropped);
  }
}

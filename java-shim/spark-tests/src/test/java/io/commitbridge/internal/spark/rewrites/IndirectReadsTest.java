package io.commitbridge.internal.spark.rewrites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.testing.SharedSpark;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The check follows rows that reach an overwrite through a copy, an RDD or the driver. */
class IndirectReadsTest extends RewriteScene {
  @ParameterizedTest
  @CsvSource({"files, append, 1", "scan, overwrite, 3", "rdd, overwrite, 3",
      "checkpoint, overwrite, 3", "rdd, append, 1", "globs, append, 1"})
  void theSessionsOwnLoadIsNotDeleted(String way, String mode, int partition) throws IOException {
    Dataset<Row> old = through(way, read());
    dynamic(values("(9, " + partition + ")")).mode(mode).csv(path);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    assertTrue(ids().contains(9L));
  }

  @ParameterizedTest
  @ValueSource(strings = {"checkpoint", "driver"})
  void aCellCanRunAgainAndABackupCanBeRestored(String way) throws IOException {
    Dataset<Row> old = through(way, read());
    dynamic(old.where("p = 1").union(values("(3, 3)"))).csv(path);
    dynamic(old.union(values("(3, 3)"))).csv(path);
    assertEquals(List.of(1L, 2L, 3L), ids());
    overwrite(spark.sql("select 5 other, 5 p")).csv(path);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L), ids());
  }

  @ParameterizedTest
  @CsvSource({"files, append", "checkpoint, overwrite", "scan, overwrite"})
  void theSessionsOwnLoadMayBeReplacedIfTheOverwriteHasItToo(String way, String mode)
      throws IOException {
    Dataset<Row> old = through(way, read());
    Dataset<Row> load = values("(9, 3)");
    dynamic(load).mode(mode).csv(path);
    overwrite(old.union(load)).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void aNewScanMayBeJoinedWithAnEarlierCopy() throws IOException {
    Dataset<Row> lookup = through("checkpoint", read().select("p").distinct());
    dynamic(values("(9, 1)")).mode("append").csv(path);
    overwrite(read().join(lookup, "p")).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void aDayCanBeLoadedTwiceBesideAnEarlierScan() throws IOException {
    Dataset<Row> old = through("checkpoint", read());
    for (int id = 8; id <= 9; id++) {
      dynamic(values("(" + id + ", 3)").join(old, "id", "left_anti").toDF("id", "p")).csv(path);
    }
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @ParameterizedTest
  @ValueSource(strings = {"rdd", "textFile", "driver", "globs"})
  void aLoopOfRewritesIsNotRefused(String way) throws IOException {
    for (int round = 0; round < 2; round++) {
      overwrite(through(way, read())).csv(path);
    }
    assertEquals(List.of(1L, 2L), ids());
  }

  @Test
  void anOlderFileThatSeveralGlobsLeaveOutIsNotMissed() throws IOException {
    put("p=5/a.csv", 5);
    overwrite(through("globs", read())).csv(path);
    assertEquals(List.of(1L, 2L), ids());
  }

  @ParameterizedTest
  @CsvSource({"rdd", "driver"})
  void theRowsOfACacheAndOfATableAreFollowed(String way) throws IOException {
    Dataset<Row> cached = through(way, through("cache", read()));
    Dataset<Row> named = through(way, createTable());
    put("p=1/late.csv", 9);
    assertFails("STALE_READ", () -> overwrite(cached).csv(path));
    assertFails("STALE_READ", () -> overwrite(named).csv(path));
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @ParameterizedTest
  @CsvSource({"rdd, 1", "rdd, 7", "rdd and files, 7", "textFile, 7", "driver, 1", "driver, 7",
      "globs, 1", "globs, 7"})
  void anAppendIsNotDeletedHoweverTheRowsTravel(String way, int partition) throws IOException {
    Dataset<Row> old = through(way, read());
    append(9, partition);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    overwrite(through(way, read())).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @ParameterizedTest
  @CsvSource({"scan, /p=*", "scan, /p=*/*.csv", "cache, /p=*"})
  void theSameGlobHasTheNewMatchesAfterItsRefusal(String way, String glob) throws IOException {
    Dataset<Row> old =
        through(way, spark.read().schema(SCHEMA).option("basePath", path).csv(path + glob));
    append(9, 7);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @ParameterizedTest
  @ValueSource(strings = {"rdd", "driver"})
  void aPartitionThatTheFilterRulesOutIsNotMissed(String way) throws IOException {
    Dataset<Row> day = through(way, read().where("p = 1"));
    append(9, 2);
    overwrite(day).csv(path);
    assertEquals(List.of(1L), ids());
  }

  @Test
  void collectedRowsCountOnlyIfTheyCanBeTheTable() throws IOException {
    read().limit(5).collectAsList();
    read().groupBy("p").max("id").toDF("p", "id").collectAsList();
    read().select("id").collectAsList();
    append(9, 1);
    overwrite(values("(5, 5)")).csv(path);
    read().collectAsList();
    append(9, 1);
    for (int tries = 0; tries < 2; tries++) {
      assertFails("STALE_READ.*collected", () -> overwrite(values("(6, 6)")).csv(path));
    }
    read().count();
    overwrite(values("(6, 6)")).csv(path);
    assertEquals(List.of(6L), ids());
  }

  @Test
  void aForgottenCopyIsStillChecked() throws IOException {
    through("files", read().where("p = 2"));
    read().where("p = 1").write().json(path + "-moved");
    Files.move(directory.resolveSibling("t-moved"), directory.resolveSibling("t-other"));
    fillTheMemoryOfCopies();
    dynamic(spark.read().schema(SCHEMA).json(path + "-copy")).csv(path);
    append(9, 1);
    assertFails("STALE_READ",
        () -> dynamic(spark.read().schema(SCHEMA).json(path + "-other")).csv(path));
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  /** Makes one write whose scans have 180,000 directories. */
  private void fillTheMemoryOfCopies() throws IOException {
    String[] paths = new String[2_000];
    for (int i = 0; i < paths.length; i++) {
      paths[i] = "file:" + Files.createDirectory(directory.resolveSibling("empty" + i));
    }
    spark.conf().set("spark.sql.sources.parallelPartitionDiscovery.threshold", paths.length);
    spark.conf().set("commitbridge.spark.consistent-reads", false);
    spark.read().text(paths).createOrReplaceTempView("wide");
    spark.sql("table wide" + " union all table wide".repeat(89)).write().text(path + "-wide");
  }

  @ParameterizedTest
  @ValueSource(strings = {"checkpoint", "files", "driver"})
  void theOnlyCopyIsPublishedBesideAnAppend(String way) throws IOException {
    Dataset<Row> old = through(way, read());
    FileUtil.fullyDelete(directory.toFile());
    append(9, 1);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void aCacheOfDeletedFilesIsPublishedBesideAnAppend() throws IOException {
    Dataset<Row> old = through("cache", read());
    FileUtil.fullyDelete(directory.resolve("p=1").toFile());
    // A write to the table's own path would make Spark fill the cache again.
    SharedSpark.session().range(9, 10).write().csv(path + "/p=1");
    SparkSession.setActiveSession(spark);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @Test
  void aCopyIsNotPublishedBesideAnotherRewrite() throws IOException {
    Dataset<Row> old = through("checkpoint", read());
    overwrite(SharedSpark.session().read().schema(SCHEMA).csv(path)).csv(path);
    SparkSession.setActiveSession(spark);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    assertEquals(List.of(1L, 2L), ids());
  }

  @Test
  void theOnlyCopyIsPublishedBesideTheFileOfAnotherProgram() throws IOException {
    Dataset<Row> old = through("checkpoint", read());
    FileUtil.fullyDelete(directory.toFile());
    put("p=7/late.csv", 9);
    overwrite(old).csv(path);
    assertEquals(List.of(1L, 2L, 9L), ids());
  }

  @ParameterizedTest
  @ValueSource(strings = {"files", "driver"})
  void aDoubtfulOnlyCopyIsNotMixedWithTheRewriteOfAnotherProgram(String way) throws IOException {
    Dataset<Row> old = through(way, read());
    FileUtil.fullyDelete(directory.toFile());
    put("p=1/rewritten.csv", 1);
    assertFails("STALE_READ", () -> overwrite(old).csv(path));
    assertEquals(List.of(1L), ids());
  }

  @Test
  void theSessionsOwnOverwriteDoesNotMakeItsRowsTheOnlyCopy() throws IOException {
    read().collectAsList();
    overwrite(values("(5, 5)")).csv(path);
    append(9, 5);
    assertFails("STALE_READ", () -> overwrite(values("(5, 5), (9, 5)")).csv(path));
    assertEquals(List.of(5L, 9L), ids());
  }
}

package io.commitbridge.internal.spark.backfills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.testing.OnTable;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Named partitions and the guard, on a table with one row in each of the partitions 1 to 3. */
class BackfillTest extends OnTable {
  private static final String KEY = "commitbridge.replace-partitions";
  private static final String HINT = "COMMITBRIDGE_REPLACE_PARTITIONS";
  private static final String MODE = "spark.sql.sources.partitionOverwriteMode";
  private static final List<Long> UNCHANGED = List.of(1L, 2L, 3L);

  @BeforeEach
  void fill() throws IOException {
    for (int p = 1; p <= 3; p++) {
      put("p=" + p + "/a.csv", p);
    }
    Files.createFile(directory.resolve("_SUCCESS"));
  }

  private void assertRefused(String cause, Runnable write) throws IOException {
    assertFails(cause, write::run);
    assertEquals(UNCHANGED, ids());
    assertTrue(Files.exists(directory.resolve("_SUCCESS")));
  }

  @Test
  void aWriteByPathReplacesTheNamedPartitionsEvenWithoutRows() throws IOException {
    dynamic(values("(10, 1), (40, 4)")).option("Commitbridge.Replace-Partitions", "p=1, p=2,p=4")
        .csv(path);
    assertEquals(List.of(3L, 10L, 40L), ids());
    dynamic(values("(0, 0)").where("false")).option(KEY, "p=3").csv(path);
    assertEquals(List.of(10L, 40L), ids());
  }

  @Test
  void anotherOptionInAnotherCaseIsRefusedBecauseItWouldBeIgnored() throws IOException {
    assertRefused("would have no effect",
        () -> dynamic(values("(10, 1)")).option("commitbridge.job.Idempotency-Key", "k").csv(path));
  }

  @Test
  void namesCanBeNestedEscapedOrNull() throws IOException {
    String rows = "select * from values (1L, 'a,b', 1), (2L, 'a,b', 2), (3L, 'c:/d', 1),"
        + " (4L, null, 1), (5L, null, null), (6L, 'a', 1) v(id, p, q)";
    spark.sql(rows).write().mode("overwrite").partitionBy("p", "q").csv(path);
    String nothing = "=__HIVE_DEFAULT_PARTITION__";
    dynamic(spark.sql(rows).where("id = 2")).partitionBy("p", "q")
        .option(KEY, "p=a,b,p=c%3A%2Fd/q=1,p" + nothing + "/q" + nothing).csv(path);
    assertEquals(List.of(2L, 4L, 6L), ids());
  }

  @ParameterizedTest
  @ValueSource(strings = {"select /*+ " + HINT + "('p=1', 'p=2') */ 10, 1",
      "with c as (select 10, 1) select /*+ " + HINT + "('p=1,p=2') */ * from c",
      "with ('" + KEY + "' = 'p=1,p=2') values (10, 1)", "insertInto"})
  void anEmptiedPartitionKeepsItsEntryAndItsDirectory(String form) throws IOException {
    createTable().count();
    spark.conf().set(MODE, "dynamic");
    if (form.equals("insertInto")) {
      values("(10, 1)").hint(HINT, "p=1", "p=2").write().mode("overwrite").insertInto(name);
    } else {
      spark.sql("insert overwrite " + name + " " + form);
    }
    assertEquals(List.of(3L, 10L), ids());
    assertEquals(2, spark.table(name).count());
    assertEquals(3, spark.sql("show partitions " + name).count());
    assertTrue(Files.isDirectory(directory.resolve("p=2")));
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {"p=2 | outside the partitions", "'' | the list is empty",
      ". | no partition", "q=1 | no partition", "p=1,2 | no partition", "p=1/ | no partition",
      "p=1/q=1 | no partition", "p=1,p=02 | another spelling"})
  void wrongNamesAreRefused(String names, String cause) throws IOException {
    assertRefused(cause, () -> dynamic(values("(10, 1)")).option(KEY, names).csv(path));
  }

  @ParameterizedTest
  @ValueSource(strings = {"p=2026-3-2", "p=2026-03-02 00%3A00%3A00"})
  void aDateMustBeSpelledAsSparkSpellsIt(String names) throws IOException {
    Dataset<Row> none = spark.sql("select 1 id, date'2026-03-02' p where false");
    assertRefused("another spelling of 'p=2026-03-02'",
        () -> dynamic(none).option(KEY, names).csv(path));
  }

  @Test
  void aPartitionThatTheCatalogSpellsDifferentlyMustBeNamedToo() throws IOException {
    spark.sql("create table " + name + " (id long, p date) using csv partitioned by (p)"
        + " location '" + path + "'");
    spark.conf().set("spark.sql.legacy.skipTypeValidationOnAlterPartition", true);
    spark.sql("alter table " + name + " add partition (p = '2026-3-2')");
    spark.conf().set(MODE, "dynamic");
    assertRefused("the catalog has 'p=2026-3-2'", () -> spark.sql("insert overwrite " + name
        + " select /*+ " + HINT + "('p=2026-03-02') */ 1, null where false"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"table hinted", "select 9, 1 where 1 in (select p from hinted)",
      "select 9, 1 from range(1) join (select /*+ " + HINT + "('p=1') */ 1 p)"})
  void theHintOfAnotherQueryIsRefused(String query) throws IOException {
    createTable();
    spark.conf().set(MODE, "dynamic");
    values("(10, 1)").hint(HINT, "p=1", "p=2").createOrReplaceTempView("hinted");
    assertRefused("outermost query", () -> spark.sql("insert overwrite " + name + " " + query));
  }

  @Test
  void onlyADynamicOverwriteTakesNames() throws IOException {
    Dataset<Row> rows = values("(10, 1)");
    for (DataFrameWriter<Row> write : List.of(overwrite(rows), dynamic(rows).mode("append"),
        rows.write().mode("overwrite").option("partitionOverwriteMode", "dynamic"))) {
      assertRefused("not a dynamic overwrite", () -> write.option(KEY, "p=1").csv(path));
    }
    assertRefused("not a dynamic overwrite",
        () -> rows.hint(HINT, "p=1").write().mode("overwrite").format("noop").save());
  }

  @Test
  void namesNeverComeFromTheSessionOrTheTable() throws IOException {
    spark.conf().set(KEY, "p=1,p=2");
    assertRefused("set for the session", () -> dynamic(values("(10, 1)")).csv(path));
    spark.conf().unset(KEY);
    spark.conf().set(MODE, "dynamic");
    spark.sql("create table " + name + " (" + COLUMNS + ") using csv partitioned by (p) options ('"
        + KEY + "' = 'p=1,p=2') location '" + path + "'");
    spark.sql("insert overwrite " + name + " values (10, 1)");
    assertEquals(List.of(2L, 3L, 10L), ids());
  }

  @Test
  void aWriteThatAnotherProtocolCommitsIsRefused() throws IOException {
    DataFrameWriter<Row> write = overwrite(values("(10, 1)")).option(KEY, "p=1");
    spark.conf().set("commitbridge.schemes", "s3a");
    assertRefused("does not publish this write", () -> write.csv(path));
    spark.conf().set("spark.sql.sources.commitProtocolClass",
        "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol");
    assertRefused("does not publish this write", () -> write.csv(path));
  }

  @Test
  void whatATableCannotDoIsRefused() throws IOException {
    createTable();
    spark.conf().set(MODE, "dynamic");
    Dataset<Row> rows = values("(10, 1)");
    assertRefused("saveAsTable", () -> overwrite(rows).option(KEY, "p=1").saveAsTable(name));
    assertRefused("saveAsTable", () -> overwrite(rows.hint(HINT, "p=1")).saveAsTable(name));
    String insert = "insert overwrite " + name + " %s select /*+ " + HINT + "(%s) */ 10";
    assertRefused("has values", () -> spark.sql(insert.formatted("partition (p = 1)", "'p=1'")));
    assertRefused("only strings", () -> spark.sql(insert.formatted("", "1") + ", 1"));
    spark.sql("alter table " + name + " add partition (p = 8) location '" + path + "-8'"
        + " partition (p = 9) location '" + path + "/p=2/inner'");
    for (String other : List.of("'p=8'", "'p=2'")) {
      assertRefused("custom location",
          () -> spark.sql(insert.formatted("", "'p=1', " + other) + ", 1"));
    }
    assertEquals(3, spark.table(name).count());
  }

  @Test
  void anErasureFailsIfItHasMissedARowOfAPartitionThatItEmpties() throws IOException {
    Dataset<Row> rest = read().where("p = 2 and id != 2");
    append(20, 2);
    assertFails("STALE_READ", () -> dynamic(rest).option(KEY, "p=2").csv(path));
    assertEquals(List.of(1L, 2L, 3L, 20L), ids());
  }

  @Test
  void theGuardRefusesAnOverwriteThatEmptiesPartitionsWithoutSayingSo() throws IOException {
    createTable();
    spark.conf().set("commitbridge.spark.guard-overwrites", "true");
    String cause = "would empty partitions.*p=2, p=3";
    assertRefused(cause, () -> overwrite(values("(10, 1)")).csv(path));
    assertRefused(cause,
        () -> spark.sql("insert overwrite " + name + " partition (p) select 7, 1"));
    spark.conf().set(MODE, "dynamic");
    assertRefused(cause, () -> values("(10, 1)").write().mode("overwrite").csv(path));
  }

  @Test
  void theGuardAllowsWhatTheProgramHasSaid() throws IOException {
    createTable();
    spark.conf().set("commitbridge.spark.guard-overwrites", "true");
    overwrite(values("(10, 1), (20, 2), (30, 3), (40, 4), (50, 5)")).csv(path);
    spark.sql("insert overwrite " + name + " partition (p = 1) select 1 where false");
    dynamic(values("(0, 0)").limit(0)).option(KEY, "p=2").csv(path);
    assertEquals(List.of(30L, 40L, 50L), ids());
    overwrite(values("(4, 4), (5, 5)")).option("partitionOverwriteMode", "STATIC").csv(path);
    assertEquals(List.of(4L, 5L), ids());
    spark.conf().set(MODE, "static");
    spark.sql("insert overwrite " + name + " values (6, 6)");
    assertEquals(List.of(6L), ids());
  }
}

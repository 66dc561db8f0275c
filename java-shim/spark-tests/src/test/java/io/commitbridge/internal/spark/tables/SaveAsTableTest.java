package io.commitbridge.internal.spark.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.it.statements.Calls;
import io.commitbridge.it.statements.Table;
import io.commitbridge.it.statements.WatchedCatalog;
import io.commitbridge.testing.SharedSpark;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an overwriting saveAsTable refuses, and which calls of the catalog it makes. */
public class SaveAsTableTest {
  private static final String MEANWHILE =
      "java_method('" + SaveAsTableTest.class.getName() + "', 'meanwhile') = ''";
  private static volatile Runnable otherSession;

  private SparkSession spark;
  private Table table;
  private String name;

  @BeforeEach
  void start() throws Exception {
    WatchedCatalog.install(SharedSpark.session());
    table = SharedSpark.table();
    name = table.expand("$db.t");
    spark = SharedSpark.session();
  }

  @AfterEach
  void stopListening() {
    Calls.listen(null);
  }

  /** A task calls this, so that another session acts between the job's setup and its commit. */
  public static String meanwhile() throws InterruptedException {
    // The thread must not inherit the task's properties.
    Thread thread = new Thread(null, otherSession, "other session", 0, false);
    thread.start();
    thread.join();
    return "";
  }

  private DataFrameWriter<Row> writer(SparkSession session, String query) {
    return session.sql(table.expand(query)).write().format("json").mode("overwrite");
  }

  private DataFrameWriter<Row> writer(String query) {
    return writer(spark, query);
  }

  private String rows() {
    return table.read().replaceFirst(".* at \\S+ ", "");
  }

  private boolean hasMarker() {
    return Files.exists(Path.of(URI.create(table.expand("$here/db/t/_SUCCESS"))));
  }

  private static void assertFails(String cause, Executable statement) {
    String trace = ExceptionUtils.getStackTrace(assertThrows(Exception.class, statement));
    assertTrue(trace.contains(cause), trace);
  }

  @ParameterizedTest
  @ValueSource(strings = {"spark.sql.sources.partitionOverwriteMode=dynamic",
      "commitbridge.keep-new-files=true", "commitbridge.spark.consistent-reads=true"})
  void aQueryOfTheTableItselfIsRefused(String setting) {
    writer("select id, id p from range(2)").partitionBy("p").saveAsTable(name);
    spark.conf().set(setting.split("=")[0], setting.split("=")[1]);
    assertFails("UNSUPPORTED_OVERWRITE.TABLE",
        () -> writer("select * from $db.t where p = 1").partitionBy("p").saveAsTable(name));
    assertEquals("[[0,0], [1,1]]", rows());
  }

  @Test
  void aLostUpdateIsRefusedBeforeTheDrop() {
    writer("select 1 id").saveAsTable(name);
    writer("select * from $db.t").save(table.expand("$here/copy"));
    SharedSpark.session().sql("insert into " + name + " values (2)");
    SparkSession.setActiveSession(spark);
    assertFails("STALE_READ",
        () -> writer("select id renamed from json.`$here/copy`").saveAsTable(name));
    assertEquals("[[1], [2]]", rows());
    assertTrue(hasMarker());
  }

  @Test
  void aTableThatAnotherSessionRedefinesDuringTheTasksIsReplaced() {
    writer("select 1L id").saveAsTable(name);
    List<String> seen = new ArrayList<>();
    otherSession = () -> {
      writer(SharedSpark.session(), "select 2 other").saveAsTable(name);
      seen.add(rows());
    };
    writer("select id from range(3, 4, 1, 1) where " + MEANWHILE).saveAsTable(name);
    assertEquals(List.of("[[2]]"), seen);
    assertEquals("[[3]]", rows());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "p"})
  void anUnchangedTableIsNeitherDroppedNorAltered(String partitionBy) {
    String[] columns = partitionBy.isEmpty() ? new String[0] : new String[] {partitionBy};
    writer("select 1 id, 1 p").partitionBy(columns).saveAsTable(name);
    List<String> calls = new ArrayList<>();
    Calls.listen((call, isAfter) -> calls.add(call));
    writer("select 2 id, 2 p").partitionBy(columns).saveAsTable(name);
    assertTrue(calls.contains("getTable"));
    assertFalse(calls.stream().anyMatch(it -> it.matches("(alter|drop)Table.*")), calls::toString);
    assertEquals("[[2,2]]", rows());
  }

  @ParameterizedTest
  @ValueSource(strings = {"id", "renamed"})
  void noRightToAlterTheTableIsNeeded(String column) {
    writer("select 1 id").saveAsTable(name);
    spark.sql("analyze table " + name + " compute statistics");
    Calls.listen((call, isAfter) -> assertAllowed(!call.startsWith("alter")));
    writer("select 2 " + column).saveAsTable(name);
    assertEquals("[[2]]", rows());
  }

  private static void assertAllowed(boolean isAllowed) {
    if (!isAllowed) {
      throw new SecurityException("denied by the test");
    }
  }

  @Test
  void aRefusedPartitionKeepsTheOldRows() {
    writer("select id, id p from range(2)").partitionBy("p").saveAsTable(name);
    Calls.listen((call, isAfter) -> assertAllowed(!call.equals("createPartitions")));
    DataFrameWriter<Row> write = writer("select id + 10 id, id p from range(1, 3)");
    assertFails("denied by the test", () -> write.partitionBy("p").saveAsTable(name));
    assertEquals("[[0,0], [1,1]]", rows());
  }

  @Test
  void aManagedTableIsRefusedBeforeTheDropIfItsDirectoryHasOtherFiles() {
    writer("select 1 id").save(table.expand("$here/db/t"));
    writer("select 2 id").option("path", table.expand("$here/elsewhere")).saveAsTable(name);
    assertFails("LOCATION_ALREADY_EXISTS", () -> writer("select 3 id").saveAsTable(name));
    assertEquals("[[2]]", rows());
  }

  @Test
  void onlyABlindStaticOverwriteLosesTheMarkerIfATaskFails() {
    String failing = "select id from range(1) where id = 1 or raise_error('on purpose')";
    writer("select 1L id").saveAsTable(name);
    assertFails("on purpose", () -> writer(failing).saveAsTable(name));
    assertFails("on purpose", () -> writer(failing).mode("append").insertInto(name));
    assertTrue(hasMarker());
    assertFails("on purpose", () -> writer(failing).insertInto(name));
    assertFalse(hasMarker());
  }

  @Test
  void replaceWhereIsRefusedBeforeAnythingChanges() {
    writer("select id, id p from range(2)").partitionBy("p").saveAsTable(name);
    DataFrameWriter<Row> write =
        writer("select 7L id, 1L p").partitionBy("p").option("replaceWhere", "p = 1");
    assertFails("ignores replaceWhere", () -> write.saveAsTable(name));
    assertFails("ignores replaceWhere", () -> write.save(table.expand("$here/db/t")));
    assertEquals("[[0,0], [1,1]]", rows());
    assertTrue(hasMarker());
  }

  @Test
  void replaceWhereNeverLeavesADroppedTableWithoutRows() {
    writer("select id, id p from range(2)").partitionBy("p").saveAsTable(name);
    DataFrameWriter<Row> write =
        writer("select 7L id, 1L p").partitionBy("p").option("replaceWhere", "p = 1");
    spark.conf().set("commitbridge.schemes", "s3a");
    assertFails("ignores replaceWhere", () -> write.saveAsTable(name));
    assertEquals("[[0,0], [1,1]]", rows());
    spark.conf().set("commitbridge.spark.save-as-table", false);
    write.saveAsTable(name);
    assertEquals("[[7,1]]", rows());
  }

  @Test
  void aRewriteKeepsTheMarkerIfATaskFails() {
    String path = table.expand("$here/db/t");
    writer("select 1L id").save(path);
    String failing = "select * from json.`$here/db/t` where id = 0 or raise_error('on purpose')";
    assertFails("on purpose", () -> writer(failing).save(path));
    assertTrue(hasMarker());
  }
}

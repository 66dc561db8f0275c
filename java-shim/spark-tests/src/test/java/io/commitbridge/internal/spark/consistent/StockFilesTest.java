package io.commitbridge.internal.spark.consistent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.spark.history.ReadHistory;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.testing.SharedSpark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Without a running commit, each policy must read the files and partitions of stock Spark. */
class StockFilesTest {
  private final SparkSession session = SharedSpark.session();

  @Test
  void globsHaveTheFilesOfStock() throws IOException {
    String table = create("p=0/a.txt", "p=0/b.csv", "p=1/c.txt", "p=1/.d.txt", "_SUCCESS");
    compare(table, false, "", "/*/*.txt");
    // The daemon now has a change record, so it lists the files itself.
    append(table + "/p=2");
    compare(table, false, "/*", "/*/*.txt", "/p=0/*", "/{p=0/a*,p=1}");
  }

  @Test
  void directoriesWithOddNamesCountAsInStock() throws IOException {
    String table = create("p=0/a.txt", "p=0/_metadata_old/b.txt", "p=0/q._COPYING_/c.txt",
        "_hidden/d.txt", "p=1/e.txt._COPYING_");
    append(table);
    compare(table, true, "", "/*");
  }

  @ParameterizedTest
  @CsvSource({"/p=0/*.txt, /p=0", "/p=*, /p=1", "/p=*, /p=0"})
  void cachedGlobGainsOnlyWhatItGainsInStock(String glob, String target) throws IOException {
    List<Long> counts = new ArrayList<>();
    for (String setting : List.of("false", "", "true")) {
      session.conf().set(ConfKeys.SPARK_CONSISTENT_READS, setting);
      String table = create("p=0/a.txt");
      Dataset<Row> cached = session.read().text(table + glob).cache();
      assertEquals(1, cached.count());
      append(table + target);
      session.catalog().refreshByPath(table);
      counts.add(cached.count());
      cached.unpersist();
    }
    assertEquals(Collections.nCopies(3, counts.get(0)), counts);
  }

  @Test
  void refreshedGlobIsAsOldAsItsMatches() throws IOException {
    String table = create("p=0/a.txt");
    long before = System.nanoTime();
    Dataset<Row> rows = session.read().text(table + "/p=*");
    long after = System.nanoTime();
    Plans.fileSource(rows.queryExecution().analyzed()).location().refresh();
    long listed = Long.parseLong(Plans.fileSource(rows.queryExecution().optimizedPlan()).options()
        .apply(ReadHistory.LISTED_AT));
    assertTrue(before < listed && listed < after);
  }

  private void compare(String table, boolean isRecursive, String... paths) {
    for (String path : paths) {
      List<String> stock = rows("false", table + path, isRecursive);
      assertFalse(stock.isEmpty(), path);
      assertEquals(stock, rows("", table + path, isRecursive), path);
      assertEquals(stock, rows("true", table + path, isRecursive), path);
    }
  }

  private List<String> rows(String setting, String path, boolean isRecursive) {
    session.conf().set(ConfKeys.SPARK_CONSISTENT_READS, setting);
    return session.read().option("recursiveFileLookup", isRecursive).text(path).collectAsList()
        .stream().map(Object::toString).sorted().collect(Collectors.toList());
  }

  private void append(String directory) {
    session.sql("select 'appended'").write().mode("append").text(directory);
  }

  private static String create(String... names) throws IOException {
    Path table = Files.createTempDirectory(SharedSpark.ROOT, "files");
    for (String name : names) {
      Files.createDirectories(table.resolve(name).getParent());
      Files.writeString(table.resolve(name), name);
    }
    return "file:" + table;
  }
}

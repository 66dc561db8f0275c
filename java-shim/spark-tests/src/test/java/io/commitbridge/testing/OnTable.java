package io.commitbridge.testing;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.it.statements.Table;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.function.Executable;

/** Gives each test a session, and a directory for CSV files with an ID and the partition p. */
public abstract class OnTable {
  protected static final String COLUMNS = "id long, p int";

  private final Table home = SharedSpark.table();
  protected final String name = home.expand("$db.t");
  protected final String path = home.expand("$here/t");
  protected final Path directory = Path.of(URI.create(path));
  protected final SparkSession spark = SharedSpark.session();

  /** Writes a file as another program does. */
  protected void put(String file, long id) throws IOException {
    Files.createDirectories(directory.resolve(file).getParent());
    Files.writeString(directory.resolve(file), id + "\n");
  }

  /** Appends a row in another session. */
  protected void append(long id, int partition) {
    SharedSpark.session().sql("select " + id + "L id, " + partition + " p").write().mode("append")
        .partitionBy("p").csv(path);
    SparkSession.setActiveSession(spark);
  }

  protected Dataset<Row> createTable() {
    spark.sql("create table " + name + " (" + COLUMNS + ") using csv partitioned by (p) location '"
        + path + "'");
    spark.catalog().recoverPartitions(name);
    return spark.table(name);
  }

  protected Dataset<Row> read() {
    return spark.read().schema(COLUMNS).csv(path);
  }

  protected Dataset<Row> values(String rows) {
    return spark.sql("select bigint(id), int(p) from values " + rows + " v(id, p)").toDF("id", "p");
  }

  protected static DataFrameWriter<Row> overwrite(Dataset<Row> rows) {
    return rows.write().mode("overwrite").partitionBy("p");
  }

  protected static DataFrameWriter<Row> dynamic(Dataset<Row> rows) {
    return overwrite(rows).option("partitionOverwriteMode", "dynamic");
  }

  /** Returns the IDs in all files, without Spark, whose reads would affect its later writes. */
  protected List<Long> ids() throws IOException {
    List<Long> ids = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".csv")).toList()) {
        Files.readAllLines(file).forEach(line -> ids.add(Long.valueOf(line)));
      }
    }
    ids.sort(null);
    return ids;
  }

  /** Returns the error's message, which must have a match of the pattern. */
  protected static String assertFails(String pattern, Executable statement) {
    Exception error = assertThrows(Exception.class, statement);
    return ExceptionUtils.getThrowableList(error).stream().map(Throwable::toString)
        .filter(Pattern.compile(pattern).asPredicate()).findFirst()
        .orElseThrow(() -> new AssertionError("No cause matches " + pattern, error));
  }
}

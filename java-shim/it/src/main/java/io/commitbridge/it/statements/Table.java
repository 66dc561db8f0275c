package io.commitbridge.it.statements;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import scala.Option;

/** The table {@code t} in a database and a directory of its own, as a further session finds it. */
public final class Table {
  /** What {@link #read} returns for a query that fails. */
  public static final String ERROR = "an error";

  public final String database = "d" + UUID.randomUUID().toString().replace("-", "");
  /** The URI of the directory. The database is in {@code db} below it. */
  public final String here;
  private final SparkSession judge;
  private final ExternalCatalog catalog;
  private Set<Path> oldFiles = new TreeSet<>();

  public Table(SparkSession judge, String root) {
    this.judge = judge;
    catalog = judge.sharedState().externalCatalog();
    here = root + "/" + database;
    judge.sql("create database " + database + " location '" + here + "/db'");
  }

  /** Replaces {@code $db} and {@code $here}. */
  public String expand(String text) {
    return text.replace("$db", database).replace("$here", here);
  }

  /** Returns the definition and the rows, or {@link #ERROR}. */
  public String read() {
    try {
      SparkSession.setActiveSession(judge);
      judge.sessionState().catalog().invalidateAllCachedTables();
      List<Row> rows = judge.table(database + ".t").collectAsList();
      return definition() + " "
          + rows.stream().map(Row::toString).sorted().collect(Collectors.toList());
    } catch (Exception | AssertionError e) {
      return ERROR;
    }
  }

  private String definition() {
    CatalogTable table = catalog.getTable(database, "t");
    return table.provider().get() + " " + table.schema().catalogString() + " by ("
        + table.partitionColumnNames().mkString(",") + ") " + table.bucketSpec() + " at "
        + table.location().getPath().split(database)[1];
  }

  /** Makes the present data files the old ones. */
  void markOldFiles() {
    oldFiles = new TreeSet<>(entries());
    oldFiles.removeIf(path -> !path.getFileName().toString().startsWith("part-"));
  }

  /** Returns the old files that still exist. Another run has the same names for its own. */
  Set<String> oldFilesLeft() {
    return oldFiles.stream().filter(Files::exists).map(this::nameOf).collect(Collectors.toSet());
  }

  /** Describes the catalog and the files, so that two runs in the same state are equal. */
  String fingerprint() {
    List<String> facts = new ArrayList<>();
    if (catalog.tableExists(database, "t")) {
      CatalogTable table = catalog.getTable(database, "t");
      facts.add(definition() + table.tableType() + table.tracksPartitionsInCatalog());
      if (table.tracksPartitionsInCatalog() && table.partitionSchema().fields().length > 0) {
        catalog.listPartitions(database, "t", Option.empty())
            .foreach(partition -> facts.add(partition.spec().toString()));
      }
    }
    entries().forEach(path -> facts.add((oldFiles.contains(path) ? "old " : "") + nameOf(path)));
    facts.sort(null);
    return facts.toString();
  }

  private List<Path> entries() {
    try (Stream<Path> paths = Files.walk(Paths.get(URI.create(here)))) {
      return paths.collect(Collectors.toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Masks the IDs of jobs and attempts. */
  private String nameOf(Path path) {
    return (path + "/").split(database)[1]
        .replaceAll("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "*")
        .replaceAll("_hive_[^/]*|(attempt|task)_[^/]*", "*");
  }
}

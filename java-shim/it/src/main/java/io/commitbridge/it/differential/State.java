package io.commitbridge.it.differential;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import scala.Option;
import scala.Tuple2;
import scala.collection.Iterator;

/** Describes tables and directories as a reader finds them, one fact per line. */
final class State {
  private final SparkSession spark;
  private final Tables tables;
  private final Consumer<String> facts;

  State(SparkSession spark, Tables tables, Consumer<String> facts) {
    this.spark = spark;
    this.tables = tables;
    this.facts = facts;
  }

  void addTables(String database) {
    ExternalCatalog catalog = spark.sharedState().externalCatalog();
    for (Iterator<String> names = catalog.listTables(database).iterator(); names.hasNext(); ) {
      String name = names.next();
      CatalogTable table = catalog.getTable(database, name);
      addMetadata(name, table);
      if (table.partitionSchema().fields().length > 0) {
        Iterator<CatalogTablePartition> partitions =
            catalog.listPartitions(database, name, Option.empty()).iterator();
        while (partitions.hasNext()) {
          addPartition(name, partitions.next());
        }
      }
      if (!addRows(name, database + "." + name) && table.partitionSchema().fields().length > 0) {
        catalog.listPartitions(database, name, Option.empty())
            .foreach(partition -> addReadableRows(name, database + "." + name, partition));
      }
    }
  }

  private void addMetadata(String name, CatalogTable table) {
    facts.accept(name + " type " + table.tableType().name() + " " + table.provider());
    facts.accept(name + " schema " + table.schema().json());
    facts.accept(name + " layout " + table.partitionColumnNames().mkString(",") + " "
        + table.bucketSpec() + " tracked=" + table.tracksPartitionsInCatalog());
    facts.accept(name + " comment " + table.comment());
    facts.accept(name + " statistics " + table.stats());
    addStorage(name, table.storage());
    addEntries(name + " property", table.properties().iterator());
  }

  private void addPartition(String table, CatalogTablePartition partition) {
    String name = table + " partition " + partition.spec().mkString("/");
    facts.accept(name + " statistics " + partition.stats());
    addStorage(name, partition.storage());
  }

  private void addStorage(String name, CatalogStorageFormat storage) {
    facts.accept(name + " location " + storage.locationUri());
    facts.accept(name + " format " + storage.serde() + " " + storage.inputFormat() + " "
        + storage.outputFormat());
    addEntries(name + " option", storage.properties().iterator());
  }

  private void addEntries(String prefix, Iterator<Tuple2<String, String>> entries) {
    while (entries.hasNext()) {
      Tuple2<String, String> entry = entries.next();
      facts.accept(prefix + " " + entry._1() + "=" + entry._2());
    }
  }

  /** Returns whether the table can be read. */
  private boolean addRows(String name, String qualifiedName) {
    try {
      for (Row row : tables.rows(qualifiedName)) {
        facts.accept(name + " row " + row);
      }
      return true;
    } catch (Exception e) {
      return addRowsAfterRefresh(name, qualifiedName);
    }
  }

  private boolean addRowsAfterRefresh(String name, String qualifiedName) {
    try {
      spark.catalog().refreshTable(qualifiedName);
      for (Row row : spark.table(qualifiedName).collectAsList()) {
        facts.accept(name + " cannot be read until a refresh, then row " + row);
      }
      facts.accept(name + " cannot be read until a refresh");
      return true;
    } catch (Exception e) {
      facts.accept(name + " cannot be read");
      return false;
    }
  }

  /** One partition without a directory makes a Hive table unreadable, but not its other ones. */
  private boolean addReadableRows(
      String name, String qualifiedName, CatalogTablePartition partition) {
    try {
      Dataset<Row> rows = spark.table(qualifiedName);
      for (Iterator<Tuple2<String, String>> it = partition.spec().iterator(); it.hasNext(); ) {
        Tuple2<String, String> value = it.next();
        Column column = rows.col(value._1());
        rows = rows.where(value._2().equals("__HIVE_DEFAULT_PARTITION__")
            ? column.isNull().or(column.equalTo(value._2())) : column.equalTo(value._2()));
      }
      rows.collectAsList()
          .forEach(row -> facts.accept(name + " cannot be read, but has row " + row));
      return true;
    } catch (Exception e) {
      return false;
    }
  }

  void addFiles(String directory) throws IOException {
    Path path = new Path(directory);
    FileSystem fs = path.getFileSystem(spark.sparkContext().hadoopConfiguration());
    try {
      if (fs.getScheme().equals("file") || fs.getScheme().equals("abfs")) {
        walk(fs, path);
        return;
      }
      for (RemoteIterator<LocatedFileStatus> it = fs.listFiles(path, true); it.hasNext(); ) {
        facts.accept("file " + it.next().getPath());
      }
    } catch (FileNotFoundException e) {
      // A directory that does not exist has no files to report.
    }
  }

  /** On a disk, listFiles starts a process per file to read its permissions. */
  private void walk(FileSystem fs, Path directory) throws IOException {
    for (FileStatus entry : fs.listStatus(directory)) {
      if (entry.isDirectory()) {
        if (fs.getScheme().equals("abfs")) {
          facts.accept("directory " + entry.getPath());
        }
        walk(fs, entry.getPath());
      } else {
        facts.accept("file " + entry.getPath());
      }
    }
  }
}

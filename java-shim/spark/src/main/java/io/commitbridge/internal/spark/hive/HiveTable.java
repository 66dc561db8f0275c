package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Threads;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Metastore;
import io.commitbridge.internal.spark.statement.PendingTable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import scala.Option;

/**
 * A Hive table and its partitions in the catalog. A partition is named as Hive names its directory,
 * such as {@code day=1/city=Oslo}. A name with only the first columns selects several partitions.
 */
final class HiveTable {
  private final ExternalCatalog catalog;
  private final CatalogTable table;
  private final Configuration conf;
  private final String[] columns;
  private final Metastore metastore;

  HiveTable(ExternalCatalog catalog, CatalogTable table, Configuration conf) {
    this.catalog = catalog;
    this.table = table;
    this.conf = conf;
    columns = table.partitionSchema().fieldNames();
    metastore = new Metastore(catalog, table);
  }

  /** Whether the catalog still has an old table of this name, whose partitions do not count. */
  boolean isNew() {
    return PendingTable.of(conf) != null;
  }

  boolean isPartitioned() {
    return columns.length > 0;
  }

  /** Whether the name has a value for every partition column. */
  boolean isOnePartition(String name) {
    return !name.isEmpty() && name.split("/").length == columns.length;
  }

  /** Returns the name for the values of a partition spec, which may lack the last columns. */
  String nameOf(scala.collection.immutable.Map<String, String> spec) {
    List<String> segments = new ArrayList<>();
    for (String column : columns) {
      String lowerCase = column.toLowerCase(Locale.ROOT);
      Option<String> value = spec.get(spec.contains(column) ? column : lowerCase);
      if (value.isDefined()) {
        segments.add(ExternalCatalogUtils.getPartitionPathString(lowerCase, value.get()));
      }
    }
    return String.join("/", segments);
  }

  /** Returns the directory in which Hive creates a partition, or the table's for an empty name. */
  Path defaultLocation(String name) {
    Path location = Destination.qualify(new Path(table.location()), conf);
    return name.isEmpty() ? location : new Path(location, name);
  }

  /** Returns the location of each of the named partitions that exists. */
  Map<String, Path> locations(Collection<String> names) throws IOException {
    Map<String, Path> locations = isNew() ? new HashMap<>() : metastore.locations(names);
    locations.replaceAll((name, location) -> Destination.qualify(location, conf));
    return locations;
  }

  /** Returns why Hive must move the files of a partition with a custom location, or null. */
  String unsupportedLocation(String name, Path location, Path staging) {
    String subject = "partition " + name + " at " + location;
    // Some Hive versions move such a partition into the table's directory, and some do not.
    if (!isSameFileSystem(location, defaultLocation("")) || !isSameFileSystem(location, staging)) {
      return subject + " is not on the filesystem of the table and its staging directory";
    }
    return isInside(location) ? subject + " contains the table's directory" : null;
  }

  /** Whether the table's directory is the given one or is below it. */
  boolean isInside(Path directory) {
    return Place.of(defaultLocation("")).isWithin(Place.of(directory));
  }

  private static boolean isSameFileSystem(Path one, Path other) {
    return one.toUri().getScheme().equalsIgnoreCase(other.toUri().getScheme())
        && Objects.equals(one.toUri().getAuthority(), other.toUri().getAuthority());
  }

  /** Returns those of the named partitions whose default directory has data. */
  Set<String> withData(Collection<String> names) throws IOException {
    Set<String> found = new ConcurrentSkipListSet<>();
    try {
      Threads.forEach(names, name -> {
        if (hasData(defaultLocation(name))) {
          found.add(name);
        }
      });
    } catch (IOException e) {
      throw new IOException("Cannot list a partition of " + this + ": " + e.getMessage(), e);
    }
    return found;
  }

  /** Whether a directory holds anything that readers of a table do not skip. */
  private boolean hasData(Path directory) throws IOException {
    return visibleEntries(directory).findAny().isPresent();
  }

  /** Whether a directory holds a subdirectory that readers of a table do not skip. */
  boolean hasSubdirectory(Path directory) throws IOException {
    return visibleEntries(directory).anyMatch(FileStatus::isDirectory);
  }

  private Stream<FileStatus> visibleEntries(Path directory) throws IOException {
    try {
      return Arrays.stream(directory.getFileSystem(conf).listStatus(directory,
          entry -> !entry.getName().startsWith("_") && !entry.getName().startsWith(".")));
    } catch (FileNotFoundException e) {
      return Stream.empty();
    }
  }

  /** Adds partitions at their default locations. */
  void add(Collection<String> names) throws IOException {
    metastore.add(names, this::defaultLocation);
  }

  /** Updates existing partitions as Hive does after an insert. */
  void update(Collection<String> names) throws IOException {
    metastore.update(names);
  }

  /** Has Hive move the files of a directory into a partition. */
  void load(String name, Path directory, boolean isOverwrite) {
    catalog.loadPartition(table.database(), table.identifier().table(), directory.toString(),
        spec(name), isOverwrite, true, false);
  }

  @SuppressWarnings("unchecked")
  private scala.collection.immutable.Map<String, String> spec(String name) {
    Map<String, String> values = new LinkedHashMap<>();
    Metastore.values(name).forEach(value -> values.put(columns[values.size()], value));
    return (scala.collection.immutable.Map<String, String>) ByName.with(ByName.emptyMap(), values);
  }

  @Override
  public String toString() {
    return table.qualifiedName();
  }
}

package io.commitbridge.internal.spark.tables;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Threads;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.CatalogTableType;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import scala.Option;

/** The new table's partitions in the catalog. Each is named by its path below the table. */
final class Partitions {
  /** The default of Spark's {@code spark.sql.addPartitionInBatch.size}. */
  private static final int BATCH_SIZE = 100;

  final boolean areTracked;
  private final SparkSession session;
  private final SessionCatalog catalog;
  private final CatalogTable table;
  private final Configuration conf;
  private final Path directory;
  private final String[] columns;
  /** Stock Spark keeps the other files of an external Hive table, but not their partitions. */
  private final boolean areOnlyWritten;

  Partitions(SparkSession session, CatalogTable table, Configuration conf) {
    this.session = session;
    this.table = table;
    this.conf = conf;
    catalog = Catalogs.state(session).catalog();
    directory = new Path(table.location());
    columns = table.partitionSchema().fieldNames();
    boolean isHive = NewDefinition.isHive(table);
    areTracked = columns.length > 0
        && (isHive || Catalogs.state(session).conf().manageFilesourcePartitions());
    areOnlyWritten = isHive && table.tableType().equals(CatalogTableType.EXTERNAL());
  }

  /** Whether each partition of a table with the same definition is as a new one would be. */
  boolean areDefault(CatalogTable stored) {
    return inCatalog().values().stream().allMatch(it -> TableDefinitions.isDefault(it, stored));
  }

  /** Whether the written partitions can be added now, and none must go, without changing a row. */
  boolean canStay(List<String> written) throws IOException {
    Set<String> known = inCatalog().keySet();
    List<String> added = new ArrayList<>(written);
    added.removeIf(known::contains);
    return !haveFiles(added) && (!areOnlyWritten || new HashSet<>(written).containsAll(known));
  }

  /** Whether the catalog has a partition for each directory that has files. */
  boolean coverAllFiles() throws IOException {
    Set<String> unknown = onStore();
    unknown.removeAll(inCatalog().keySet());
    return !haveFiles(unknown);
  }

  boolean haveFiles(Collection<String> names) throws IOException {
    Set<String> withFiles = ConcurrentHashMap.newKeySet();
    Threads.forEach(names, name -> {
      if (!entriesOf(name).isEmpty()) {
        withFiles.add(name);
      }
    });
    return !withFiles.isEmpty();
  }

  /** Adds those of the partitions that the catalog lacks. */
  void add(Collection<String> names) {
    Set<String> known = names.isEmpty() ? Collections.emptySet() : inCatalog().keySet();
    List<Object> added = new ArrayList<>();
    for (String name : names) {
      String[] segments = name.split("/");
      // A custom format may write other directories too.
      boolean isPartition = segments.length == columns.length
          && Arrays.stream(segments).allMatch(it -> it.contains("="));
      if (isPartition && !known.contains(name)) {
        Map<String, String> spec = new LinkedHashMap<>();
        for (int i = 0; i < columns.length; i++) {
          spec.put(columns[i], ExternalCatalogUtils.unescapePathName(segments[i].split("=", 2)[1]));
        }
        added.add(SparkMethod.NEW_PARTITION.callStatic(ByName.with(ByName.emptyMap(), spec),
            SparkMethod.COPY_WITH_LOCATION.copy(
                table.storage(), Option.apply(new Path(directory, name).toUri()))));
      }
    }
    inBatches(added,
        it -> SparkMethod.CREATE_PARTITIONS.call(catalog, table.identifier(), it, true));
  }

  /** Gives a table that has kept its entry the partitions that a new table would have. */
  void matchDirectories(List<String> written) throws IOException {
    if (!areTracked || areOnlyWritten) {
      add(written);
      return;
    }
    Set<String> found = onStore();
    Map<String, CatalogTablePartition> emptied = inCatalog();
    emptied.keySet().removeAll(found);
    List<Object> specs = new ArrayList<>();
    emptied.values().forEach(partition -> specs.add(partition.spec()));
    inBatches(specs,
        it -> SparkMethod.DROP_PARTITIONS.call(catalog, table.identifier(), it, true, false, true));
    // Another job may have filled one of those directories since the listing.
    add(specs.isEmpty() ? found : onStore());
  }

  /** The metastore computes a partition's size again if the old figures are removed. */
  void resetStatistics() {
    List<Object> reset = new ArrayList<>();
    inCatalog().values().forEach(partition -> reset.add(SparkMethod.COPY_WITH_STATS.copy(
        SparkMethod.COPY_WITH_PARAMETERS.copy(partition, ByName.emptyMap()), Option.empty())));
    inBatches(reset, it -> SparkMethod.ALTER_PARTITIONS.call(catalog, table.identifier(), it));
  }

  /** A partition outside the table's directory has its location for a name. */
  private Map<String, CatalogTablePartition> inCatalog() {
    Map<String, CatalogTablePartition> partitions = new HashMap<>();
    if (areTracked) {
      Place top = Place.of(directory);
      List<CatalogTablePartition> all = SparkMethod.LIST_PARTITIONS.list(Catalogs.external(session),
          asStored(table.database()), asStored(table.identifier().table()), Option.empty());
      for (CatalogTablePartition partition : all) {
        Place place = Place.of(new Path(partition.location()));
        partitions.put(place.isWithin(top) ? place.below(top) : place.toString(), partition);
      }
    }
    return partitions;
  }

  /** Spark 3.3 leaves the names of a new table as the user has typed them. */
  private String asStored(String name) {
    return Catalogs.state(session).conf().caseSensitiveAnalysis()
        ? name : name.toLowerCase(Locale.ROOT);
  }

  private Set<String> onStore() throws IOException {
    Set<String> names = Collections.singleton("");
    for (String column : columns) {
      Set<String> below = ConcurrentHashMap.newKeySet();
      Threads.forEach(names, parent -> {
        for (FileStatus entry : entriesOf(parent)) {
          String name = entry.getPath().getName();
          if (entry.isDirectory() && name.contains("=") && column.equalsIgnoreCase(
              ExternalCatalogUtils.unescapePathName(name.split("=", 2)[0]))) {
            below.add(parent.isEmpty() ? name : parent + "/" + name);
          }
        }
      });
      names = below;
    }
    return names;
  }

  private List<FileStatus> entriesOf(String name) throws IOException {
    return TableDirectory.list(name.isEmpty() ? directory : new Path(directory, name), conf,
        it -> !it.getName().matches("\\..*|_[^=]*"));
  }

  private static void inBatches(List<Object> all, Consumer<Object> call) {
    for (int from = 0; from < all.size(); from += BATCH_SIZE) {
      call.accept(ByName.seq(all.subList(from, Math.min(all.size(), from + BATCH_SIZE))));
    }
  }
}

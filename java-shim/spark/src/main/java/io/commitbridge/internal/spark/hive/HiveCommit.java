package io.commitbridge.internal.spark.hive;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.HiveInsert.Kind;
import io.commitbridge.internal.spark.statement.HiveInsert.Mode;
import io.commitbridge.internal.spark.statement.PendingTable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The catalog's part in the commit of a {@link HiveInsert}. It runs on the driver. */
public final class HiveCommit {
  private static final int POLLS = 20;
  private static final long POLL_MILLIS = 500;
  private static final Logger LOG = LoggerFactory.getLogger(HiveCommit.class);

  private final Configuration conf;
  private final HiveInsert insert;
  private final ExternalCatalog catalog;
  /** Holds the files of the partitions that Hive must move. Readers and overwrites skip it. */
  private final Path staging;
  private HiveTable table;
  /** The location that each partition had when a task first asked for it. */
  private final Map<String, Path> assigned = new HashMap<>();
  private final List<String> existing = new ArrayList<>();
  private final List<String> added = new ArrayList<>();
  private final List<String> leftToHive = new ArrayList<>();

  /** Reads the table from the catalog, before the first task. */
  public HiveCommit(String jobId, Configuration conf) {
    this.conf = conf;
    insert = new HiveInsert(conf);
    catalog = Catalogs.external(Catalogs.activeSession());
    table = readTable();
    staging = new Path(table.defaultLocation(""), ".hive-staging_" + jobId);
  }

  private HiveTable readTable() {
    PendingTable created = PendingTable.of(conf);
    CatalogTable definition =
        created != null ? created.table : catalog.getTable(insert.database(), insert.table());
    return new HiveTable(catalog, definition, conf);
  }

  /** Returns the directory to write for each dynamic partition. All tasks get the same one. */
  synchronized Map<String, Path> assign(Set<String> dynamicParts) throws IOException {
    Map<String, Path> found = table.locations(dynamicParts.stream().map(insert::partitionName)
        .filter(name -> !assigned.containsKey(name)).collect(Collectors.toList()));
    Map<String, Path> directories = new HashMap<>();
    for (String part : dynamicParts) {
      String name = insert.partitionName(part);
      assigned.putIfAbsent(name, found.getOrDefault(name, new Path(insert.directory(), part)));
      directories.put(part, hiveReason(name) == null ? assigned.get(name) : staged(name));
    }
    return directories;
  }

  private String hiveReason(String name) {
    return table.unsupportedLocation(name, assigned.get(name), staging);
  }

  private Path staged(String name) {
    return new Path(staging, name);
  }

  /**
   * Checks the written partitions against the catalog, before anything is published.
   *
   * @param dynamicParts the directories that tasks wrote below the insert's directory
   * @return false if the output must be discarded because of {@code IF NOT EXISTS}
   */
  public synchronized boolean prepare(Collection<String> dynamicParts) throws IOException {
    if (dynamicParts.size() > insert.maxPartitions()) {
      throw refusal("it wrote " + dynamicParts.size() + " partitions, and "
          + HiveInsert.MAX_PARTITIONS + " is " + insert.maxPartitions() + ". Raise that limit");
    }
    table = readTable();
    List<String> names = new ArrayList<>();
    dynamicParts.forEach(part -> names.add(insert.partitionName(part)));
    if (insert.kind() == Kind.STATIC) {
      names.add(insert.staticPartition());
      assigned.put(insert.staticPartition(), insert.directory());
    }
    Map<String, Path> locations = table.locations(names);
    if (insert.mode() == Mode.OVERWRITE_IF_NOT_EXISTS && !locations.isEmpty()) {
      return false;
    }
    // Another session may have moved the table since the insert was planned.
    if (insert.kind() == Kind.UNPARTITIONED
        && !insert.directory().equals(table.defaultLocation(""))) {
      throw refusal("the table's location changed while the insert wrote to " + insert.directory()
          + ". Run the insert again");
    }
    if (!insert.isOverwrite() && !table.isNew()) {
      awaitPartitions(names, locations);
    }
    for (String name : names) {
      Path location = locations.getOrDefault(name, table.defaultLocation(name));
      // Another session may have moved the table or the partition since the tasks asked for it.
      if (!location.equals(assigned.get(name))) {
        throw refusal("the location of partition " + name + " changed while the insert wrote to "
            + assigned.get(name) + ". Run the insert again");
      }
      if (insert.isOverwrite() && names.size() > 1 && table.isInside(location)) {
        throw refusal("replacing partition " + name + " at " + location + " would delete the other"
            + " written partitions. Move it with ALTER TABLE PARTITION SET LOCATION");
      }
      if (!locations.containsKey(name)) {
        added.add(name);
      } else if (insert.kind() == Kind.DYNAMIC) {
        // Spark's command has Hive update a static partition.
        (hiveReason(name) == null ? existing : leftToHive).add(name);
      }
    }
    if (!leftToHive.isEmpty()) {
      String causeAndFix = "Hive would move the files of partition " + leftToHive.get(0)
          + " after the commit. Move it into the table's directory";
      IdempotencyKey.refuse(table, conf, causeAndFix);
      // Such a partition is never a named one, and the daemon's check skips its staged files.
      if (ReplacePartitions.of(conf).isPresent()) {
        throw ReplacePartitions.refusal(table, "it has rows for the partition " + leftToHive.get(0)
            + ", which is not named. Leave out those rows");
      }
      if (insert.isOverwrite() && KeepNewFiles.isSet(conf)) {
        throw KeepNewFiles.refusal(table, causeAndFix);
      }
    }
    return true;
  }

  /**
   * Waits for new partitions whose directories have files to appear in the catalog. A concurrent
   * insert may have published them and be about to add the partition, so deleting them as Hive does
   * is not safe. They may also be left from a dropped partition, so keeping them is not safe.
   */
  private void awaitPartitions(List<String> names, Map<String, Path> locations) throws IOException {
    try {
      Set<String> awaited = table.withData(
          names.stream().filter(name -> !locations.containsKey(name)).collect(Collectors.toList()));
      for (int polls = 0; !awaited.isEmpty(); polls++) {
        if (polls > POLLS) {
          String name = awaited.iterator().next();
          throw refusal("partition " + name + " is not in the catalog, but "
              + table.defaultLocation(name) + " has files. To keep them, add the partition with"
              + " ALTER TABLE ADD PARTITION. To replace them, use INSERT OVERWRITE, or set "
              + ConfKeys.SPARK_HIVE_WRITES + "=false");
        }
        Thread.sleep(polls == 0 ? 0 : POLL_MILLIS);
        locations.putAll(table.locations(awaited));
        awaited.removeAll(locations.keySet());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The insert was interrupted before its commit");
    }
  }

  /**
   * Records the published partitions, which Hive cannot find in its empty staging directory.
   *
   * @param named the partitions that were replaced even if they got no rows
   */
  public synchronized void finish(Collection<String> named) throws IOException {
    if (table.isNew()) {
      // saveAsTable has added them before the commit.
      return;
    }
    table.add(added);
    // Hive could otherwise answer a query of an emptied partition from its old statistics.
    Set<String> changed = new TreeSet<>(existing);
    changed.addAll(named);
    table.update(changed);
    if (leftToHive.isEmpty()) {
      return;
    }
    LOG.warn("Hive moves the files of {} partition(s) after the commit, because {}. Until then they"
        + " are in {}. {}", leftToHive.size(), hiveReason(leftToHive.get(0)), staging,
        HiveInsert.UNCHECKED);
    try {
      for (String name : leftToHive) {
        table.load(name, staged(name), insert.isOverwrite());
      }
    } finally {
      staging.getFileSystem(conf).delete(staging, true);
    }
  }

  private CommitbridgeException refusal(String causeAndFix) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "The insert into " + table + " was not committed: " + causeAndFix);
  }
}

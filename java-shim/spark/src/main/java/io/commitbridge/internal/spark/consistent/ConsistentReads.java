package io.commitbridge.internal.spark.consistent;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ListingSettings;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PruneFileSourcePartitions;
import scala.collection.Iterator;

/**
 * Gives file scans their files from ListCommittedFiles. A table or a DataFrame keeps them for as
 * long as Spark keeps its own listing. A strict read also lists again for each query, and fails
 * if it cannot. See docs/design/reads.md#a-dataframe-keeps-its-files.
 */
public final class ConsistentReads {
  private final Configuration conf;
  private final boolean isStrict;
  private final Lister lister;

  /** Makes the reads of one statement, whose session has this configuration. */
  public ConsistentReads(SparkSession session, Configuration conf, boolean isStrict) {
    this.conf = conf;
    this.isStrict = isStrict;
    lister = new Lister(session.sparkContext(), conf, isStrict);
  }

  /** Lists now, because a query that runs later must not see the files that arrive meanwhile. */
  public void keepFiles(List<HadoopFsRelation> relations) throws IOException {
    Map<KeptListings, List<FileScan>> tables = new HashMap<>();
    for (HadoopFsRelation relation : relations) {
      FileScan scan = covers(relation) ? new FileScan(relation, false, conf, isStrict) : null;
      if (scan != null && scan.needsFiles()) {
        tables.put(TableLookups.keptBy(relation, scan), Collections.singletonList(scan));
      }
    }
    tables.entrySet().removeIf(table -> table.getKey().find(directories(table.getValue())) != null);
    try {
      Listing listing = lister.list(tables.values());
      tables.forEach((kept, scans) -> {
        kept.keep(directories(scans), listing);
        kept.share(directories(scans), listing);
      });
    } catch (CommitbridgeException e) {
      // Only a query's filter tells whether it reads the half published partitions.
      if (isStrict) {
        throw e;
      }
    }
  }

  /** Returns an optimized query with the committed files in its scans. */
  public LogicalPlan apply(LogicalPlan query) throws IOException {
    Map<LogicalPlan, FileScan> scans = new IdentityHashMap<>();
    LogicalPlan plan = findScans(query, scans);
    Map<KeptListings, List<FileScan>> tables = new HashMap<>();
    scans.forEach((node, scan) -> {
      // In a strict read, a table keeps files only through the mark of its lookup.
      KeptListings kept = isStrict && TableLookups.isUnmarkedTable(node)
          ? new KeptListings() : TableLookups.keptBy(Plans.fileSource(node), scan);
      tables.computeIfAbsent(kept, any -> new ArrayList<>()).add(scan);
    });
    Map<FileScan, Listing> chosen = choose(tables);
    // All scans get the same time, so that Spark can still reuse the result of an equal scan.
    long oldestNanos = chosen.values().stream().mapToLong(it -> it.startNanos).min().orElse(0);
    Map<LogicalPlan, LogicalPlan> replacements = new IdentityHashMap<>();
    Map<Object, Integer> fileSets = new HashMap<>();
    for (Map.Entry<LogicalPlan, FileScan> entry : scans.entrySet()) {
      FileScan scan = entry.getValue();
      if (chosen.containsKey(scan)) {
        replacements.put(entry.getKey(), scan.withFiles(
            (LogicalRelation) entry.getKey(), chosen.get(scan), oldestNanos, fileSets));
      }
    }
    return replacements.isEmpty() ? plan : Plans.replace(plan, replacements);
  }

  /** A strict read looks at every scan, so that it can warn or fail. */
  private boolean covers(HadoopFsRelation relation) {
    if (isStrict) {
      return true;
    }
    FileIndex index = relation.location();
    boolean isTable = index.getClass() == CatalogFileIndex.class;
    if (!isTable && index.getClass() != InMemoryFileIndex.class) {
      return false;
    }
    // Such an option may select another store than the session's, which the store check uses.
    for (Iterator<String> names = relation.options().keysIterator(); names.hasNext(); ) {
      if (names.next().startsWith("fs.")) {
        return false;
      }
    }
    List<Path> roots = Plans.roots(index);
    // A path filter can be slow, and it would run again in each query.
    String filter = "mapreduce.input.pathFilter.class";
    return !roots.isEmpty() && Destination.isBridged(roots.get(0), conf)
        && !ListingSettings.alterListing(roots.get(0), conf)
        && !FileScan.isSet(relation, conf, "ignoreMissingFiles")
        && FileScan.option(relation, filter, conf.get(filter, "")).isEmpty();
  }

  /** Collects the scans that need files, and returns the plan that has them. */
  private LogicalPlan findScans(LogicalPlan query, Map<LogicalPlan, FileScan> scans) {
    Map<LogicalPlan, LogicalPlan> tables = new IdentityHashMap<>();
    List<UnlistedPartitions> caches = new ArrayList<>();
    for (LogicalPlan node : Plans.nodes(query)) {
      HadoopFsRelation relation = Plans.fileSource(node);
      if (relation != null && relation.location().getClass() == CatalogFileIndex.class
          && covers(relation) && !isLeftToSpark(relation)) {
        UnlistedPartitions cache = new UnlistedPartitions(relation);
        caches.add(cache);
        tables.put(node, SparkMethod.COPY_WITH_RELATION.copy(node, cache.relation()));
      }
    }
    // Spark prunes only after this rule, but the daemon should list only the needed partitions.
    LogicalPlan plan =
        tables.isEmpty() ? query : PruneFileSourcePartitions.apply(Plans.replace(query, tables));
    LogicalPlan previous = null;
    for (LogicalPlan node : Plans.nodes(plan)) {
      FileScan scan = scanOf(node);
      if (scan != null) {
        scan.warnIfUncovered(((LogicalRelation) node).catalogTable().isDefined());
        // A node follows its parent. If it occurs twice, it may have two different filters.
        if (previous instanceof Filter && !scans.containsKey(node)) {
          scan.setFilter(((Filter) previous).condition());
        }
        scans.put(node, scan);
      }
      previous = node;
    }
    caches.forEach(UnlistedPartitions::close);
    scans.values().removeIf(scan -> !scan.needsFiles());
    return plan;
  }

  /** Selecting the partitions of such a table here would only cost the catalog a second call. */
  private boolean isLeftToSpark(HadoopFsRelation table) {
    return Plans.roots(table.location()).stream().anyMatch(lister::isAbsent)
        || !isStrict && UnlistedPartitions.isUnserved(table);
  }

  /** Returns null unless the node scans a file source whose directories are known. */
  private FileScan scanOf(LogicalPlan node) {
    HadoopFsRelation relation = Plans.fileSource(node);
    if (relation == null) {
      new UncoveredScans(conf, isStrict).warnIfFileScan(node);
      return null;
    }
    // A table whose listing was held back must get its files, whatever has changed since.
    boolean isHeldBack = relation.options().get(FileScan.FILE_SET).isDefined();
    if (!isHeldBack && (!covers(relation) || relation.location() instanceof CatalogFileIndex
        && !isStrict)) {
      return null;
    }
    try {
      return new FileScan(relation, node.isStreaming(), conf, isStrict);
    } catch (Exception e) {
      if (!(e instanceof NoSuchTableException)) {
        throw e;
      }
      // Spark's own saveAsTable plans cached queries again between its drop and its create.
      // An error here would leave the catalog without the table.
      new UncoveredScans(conf, isStrict).warn(Plans.roots(relation.location()),
          "its table was dropped. If the query is cached, uncache it");
      return null;
    }
  }

  /** Gives the scans of each table the files that it had before, or else the current ones. */
  private Map<FileScan, Listing> choose(Map<KeptListings, List<FileScan>> tables)
      throws IOException {
    Map<FileScan, Listing> chosen = new HashMap<>();
    Map<KeptListings, List<FileScan>> listed = new HashMap<>();
    tables.forEach((table, scans) -> {
      Map<Path, Object> directories = directories(scans);
      Listing kept = directories.isEmpty() ? Listing.NONE
          : isStrict ? null : table.find(directories);
      if (kept == null) {
        listed.put(table, scans);
      } else {
        scans.forEach(scan -> chosen.put(scan, kept));
      }
    });
    Listing current = listOrLeaveToSpark(listed.values());
    for (Map.Entry<KeptListings, List<FileScan>> table : listed.entrySet()) {
      List<FileScan> scans = table.getValue();
      Listing listing = choose(table.getKey(), scans, current);
      scans.forEach(scan -> chosen.put(scan, listing));
      if (directories(scans).keySet().stream().noneMatch(lister::isAbsent)) {
        scans.forEach(scan -> scan.rememberIfUnserved(current));
      }
    }
    return chosen;
  }

  /**
   * If a directory is half published, this removes the tables whose filters select only partitions
   * that Spark has listed correctly. They keep Spark's files for this query.
   */
  private Listing listOrLeaveToSpark(Collection<List<FileScan>> tables) throws IOException {
    try {
      return lister.list(tables);
    } catch (CommitbridgeException e) {
      if (isStrict || !tables.removeIf(scans -> scans.stream().allMatch(lister::confirms))) {
        throw e;
      }
      return lister.list(tables);
    }
  }

  /** Returns the files that the scans of one table had before, unless the query would then fail. */
  private static Listing choose(KeptListings table, List<FileScan> scans, Listing current)
      throws IOException {
    Map<Path, Object> directories = directories(scans);
    table.share(directories, current);
    Listing kept = table.find(directories);
    if (kept != null && !opensAny(scans, kept, KeptListings.gone(kept, current))) {
      return kept;
    }
    table.keep(directories, current);
    return current;
  }

  private static boolean opensAny(List<FileScan> scans, Listing kept, Set<Path> files)
      throws IOException {
    // A program may delete what inputFiles() returns, so that call never switches to new files.
    if (files.isEmpty() || SparkFrame.INPUT_FILES.isOnStack()) {
      return false;
    }
    for (FileScan scan : scans) {
      if (scan.opensAny(kept, files)) {
        return true;
      }
    }
    return false;
  }

  private static Map<Path, Object> directories(Collection<FileScan> scans) {
    Map<Path, Object> directories = new HashMap<>();
    scans.forEach(scan -> directories.putAll(scan.directories()));
    return directories;
  }
}

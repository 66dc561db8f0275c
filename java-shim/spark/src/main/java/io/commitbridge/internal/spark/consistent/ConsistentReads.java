package io.commitbridge.internal.spark.consistent;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkFrame;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.spark.scans.ScanSource.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PruneFileSourcePartitions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives file scans their files from ListCommittedFiles. A table or a DataFrame keeps them for as
 * long as Spark keeps its own listing. A strict read also lists again for each query, and fails
 * if it cannot. See docs/design/reads.md#a-dataframe-keeps-its-files.
 */
public final class ConsistentReads {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistentReads.class);
  /** How often a query lists again because a commit has ended after Spark's listing. */
  private static final int MAX_REFRESHES = 5;

  private final Configuration conf;
  private final ReadPolicy policy;
  private final Lister lister;
  private final MixtureGuard guard;
  private final Set<String> warned;

  /** Makes the reads of one statement, whose session has this configuration. */
  public ConsistentReads(SparkSession session, Configuration conf, ReadPolicy policy) {
    this.conf = conf;
    this.policy = policy;
    lister = new Lister(session, conf, policy);
    guard = new MixtureGuard(session, conf, lister);
    warned = SessionReads.of(session).warnings;
  }

  /** Lists now, because a query that runs later must not see the files that arrive meanwhile. */
  public void keepFiles(NewListings.Found found) throws IOException {
    Map<KeptListings, List<FileScan>> tables = new HashMap<>();
    for (HadoopFsRelation relation : found.relations) {
      ScanSource source = new ScanSource(relation, Optional.empty(), Collections.emptyList());
      Optional<FileScan> scan = policy.covers(source, conf)
          ? Optional.of(new FileScan(relation, source, false, conf)) : Optional.empty();
      scan.filter(FileScan::needsFiles).ifPresent(
          it -> tables.put(TableLookups.keptBy(relation, it), Collections.singletonList(it)));
      if (scan.map(FileScan::hasGap).orElse(true)) {
        guard.judge(source);
      }
    }
    tables.entrySet().removeIf(table -> table.getKey().find(directories(table.getValue())) != null);
    Listing listing;
    try {
      awaitDeletions(tables.values());
      listing = lister.list(tables.values(), request -> request.setFailFast(policy.fallsBack())
          .setListingAgeMillis(
              1 + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - found.sinceNanos)));
    } catch (CommitbridgeException e) {
      // Only a query's filter tells whether it reads the half published partitions.
      if (policy.fallsBack()) {
        return;
      }
      throw e;
    }
    for (Map.Entry<KeptListings, List<FileScan>> table : tables.entrySet()) {
      table.getKey().keep(directories(table.getValue()), listing);
      table.getKey().share(directories(table.getValue()), listing);
      if (listing.hasFailedFor(table.getValue().get(0))) {
        guard.judge(table.getValue().get(0).source);
      }
    }
  }

  /** Returns an optimized query with the committed files in its scans. */
  public LogicalPlan apply(LogicalPlan query) throws IOException {
    for (int refreshes = 0; ; refreshes++) {
      List<UnlistedPartitions> caches = new ArrayList<>();
      LogicalPlan plan = selectPartitions(query, caches);
      Map<LogicalPlan, ScanSource> sources = ScanSource.in(plan);
      Map<LogicalPlan, FileScan> scans = new IdentityHashMap<>();
      sources.entrySet().removeIf(it -> !addScan(it.getKey(), it.getValue(), scans));
      caches.forEach(UnlistedPartitions::close);
      Map<FileScan, Listing> chosen = choose(scans);
      boolean isOutdated = false;
      for (LogicalPlan node : sources.keySet()) {
        FileScan scan = scans.get(node);
        boolean isCorrected = scan != null && !scan.hasGap()
            && !chosen.getOrDefault(scan, Listing.NONE).hasFailedFor(scan);
        ScanSource source = scan == null ? sources.get(node) : scan.source;
        if (!isCorrected && !node.isStreaming() && guard.check(source, plan)) {
          refresh(source);
          isOutdated |= source.index.isPresent();
        }
      }
      if (!isOutdated || refreshes == MAX_REFRESHES) {
        return withFiles(plan, scans, chosen);
      }
    }
  }

  /** Spark would not expand a glob again, and would take a missing file for an empty directory. */
  private static void refresh(ScanSource source) throws CommitbridgeException {
    if (source.roots.stream().anyMatch(source::isFile)) {
      throw new CommitbridgeException("CONCURRENT_OPERATION", "The files of this read, such as "
          + source.roots.get(0) + ", were listed while their directory held a part of a job. Run"
          + " the query again, from a new DataFrame or view");
    }
    source.index.ifPresent(FileIndex::refresh);
  }

  private LogicalPlan withFiles(LogicalPlan plan, Map<LogicalPlan, FileScan> scans,
      Map<FileScan, Listing> chosen) throws IOException {
    // All scans get the same time, so that Spark can still reuse the result of an equal scan.
    long oldestNanos = chosen.values().stream().mapToLong(it -> it.startNanos).min().orElse(0);
    Map<LogicalPlan, LogicalPlan> replacements = new IdentityHashMap<>();
    Map<Object, Integer> fileSets = new HashMap<>();
    for (Map.Entry<LogicalPlan, FileScan> entry : scans.entrySet()) {
      FileScan scan = entry.getValue();
      if (chosen.containsKey(scan)) {
        warn(scan.missingIn(chosen.get(scan)), "it is outside the daemon's roots");
        replacements.put(entry.getKey(), scan.withFiles(
            (LogicalRelation) entry.getKey(), chosen.get(scan), oldestNanos, fileSets, policy));
      }
    }
    return replacements.isEmpty() ? plan : Plans.replace(plan, replacements);
  }

  /** Spark prunes only after this rule, but the daemon should list only the needed partitions. */
  private LogicalPlan selectPartitions(LogicalPlan query, List<UnlistedPartitions> caches) {
    Map<LogicalPlan, LogicalPlan> tables = new IdentityHashMap<>();
    for (LogicalPlan node : Plans.nodes(query)) {
      HadoopFsRelation table = Plans.fileSource(node);
      if (table != null && selectsPartitionsHere(table, ScanSource.of(node).get())) {
        UnlistedPartitions cache = new UnlistedPartitions(table);
        caches.add(cache);
        tables.put(node, SparkMethod.COPY_WITH_RELATION.copy(node, cache.relation()));
      }
    }
    return tables.isEmpty() ? query : PruneFileSourcePartitions.apply(Plans.replace(query, tables));
  }

  /** For a table that the daemon will not list, that would only cost the catalog a second call. */
  private boolean selectsPartitionsHere(HadoopFsRelation table, ScanSource source) {
    return source.kind == Kind.CATALOG && policy.covers(source, conf)
        && !(policy.fallsBack() && (isUnserved(table) || lister.isAbsent(source.roots)));
  }

  private static boolean isUnserved(HadoopFsRelation table) {
    return SessionReads.of(table).unserved.contains(table.location());
  }

  /** Adds a scan if the daemon is asked for its files. Returns false if it needs no check. */
  private boolean addScan(LogicalPlan node, ScanSource source, Map<LogicalPlan, FileScan> scans) {
    HadoopFsRelation relation = Plans.fileSource(node);
    if (relation == null) {
      warn(source.roots, source.kind == Kind.HIVE
          ? "a Hive SerDe lists its own files. Read the table by its path instead"
          : "DataSource V2 lists its own files. Add the format to"
              + " spark.sql.sources.useV1SourceList");
      return true;
    }
    // A table whose listing was held back must get its files, whatever has changed since.
    if (policy.fallsBack() && relation.options().get(FileScan.FILE_SET).isEmpty()
        && (!policy.covers(source, conf) || source.kind == Kind.CATALOG
            || guard.hasPassed(source) && !source.namesFiles())) {
      return !isUnserved(relation);
    }
    try {
      scans.put(node, new FileScan(relation, source, node.isStreaming(), conf));
      scans.get(node).reportGaps(this::warn);
      return true;
    } catch (Exception e) {
      if (!(e instanceof NoSuchTableException)) {
        throw e;
      }
      // Spark's own saveAsTable plans cached queries again between its drop and its create.
      // An error here would leave the catalog without the table.
      warn(source.roots, "its table was dropped. If the query is cached, uncache it");
      return false;
    }
  }

  /** Reports a scan that the daemon cannot correct, once per table and reason. */
  private void warn(List<Path> paths, String reason) {
    paths.stream().filter(it -> policy.reportsGaps() && Destination.isBridged(it, conf)).limit(1)
        // Everything from the first partition directory on differs between scans of one table.
        .map(path -> path.toString().replaceFirst("/[^/]*=.*", ""))
        .filter(table -> warned.add(table + " " + reason))
        .forEach(table -> LOG.warn("{} does not cover the scan of {}, because {}",
            ConfKeys.SPARK_CONSISTENT_READS, table, reason));
  }

  /** Gives the scans of each table the files that it had before, or else the current ones. */
  private Map<FileScan, Listing> choose(Map<LogicalPlan, FileScan> all) throws IOException {
    Map<KeptListings, List<FileScan>> tables = new HashMap<>();
    all.forEach((node, scan) -> {
      if (scan.needsFiles()) {
        // In a strict read, a table keeps files only through the mark of its lookup.
        KeptListings kept = policy.listsForEachQuery() && TableLookups.isUnmarkedTable(node)
            ? new KeptListings() : TableLookups.keptBy(Plans.fileSource(node), scan);
        tables.computeIfAbsent(kept, any -> new ArrayList<>()).add(scan);
      }
    });
    Map<FileScan, Listing> chosen = new HashMap<>();
    Map<KeptListings, List<FileScan>> listed = new HashMap<>();
    tables.forEach((table, scans) -> {
      Map<Path, Object> directories = directories(scans);
      Listing kept = directories.isEmpty() ? Listing.NONE
          : policy.listsForEachQuery() ? null : table.find(directories);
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
      scans.forEach(scan -> scan.rememberIfUnserved(current));
    }
    return chosen;
  }

  /** Returns the files that the scans of one table had before, unless the query would then fail. */
  private static Listing choose(KeptListings table, List<FileScan> scans, Listing current) {
    Map<Path, Object> directories = directories(scans);
    table.share(directories, current);
    Listing kept = table.find(directories);
    Set<Path> gone = kept == null ? Collections.emptySet() : KeptListings.gone(kept, current);
    // A program may delete what inputFiles() returns, so that call never switches to new files.
    if (kept != null && (gone.isEmpty() || SparkFrame.INPUT_FILES.isOnStack()
        || scans.stream().noneMatch(scan -> Undeclared.call(() -> scan.opensAny(kept, gone))))) {
      return kept;
    }
    table.keep(directories, current);
    return current;
  }

  /**
   * If a directory is half published, this removes the tables whose filters select only partitions
   * that Spark has listed correctly. They keep Spark's files, and only the others wait.
   */
  private Listing listOrLeaveToSpark(Collection<List<FileScan>> tables) throws IOException {
    try {
      awaitDeletions(tables);
      return lister.list(tables, request -> request.setFailFast(policy.fallsBack()));
    } catch (CommitbridgeException e) {
      if (!policy.fallsBack()) {
        throw e;
      }
      tables.removeIf(scans ->
          scans.stream().allMatch(scan -> Undeclared.call(() -> lister.confirms(scan))));
      return lister.list(tables, request -> request);
    }
  }

  private void awaitDeletions(Collection<List<FileScan>> tables) throws IOException {
    for (List<FileScan> scans : tables) {
      for (FileScan scan : scans) {
        if (policy.fallsBack() && scan.source.isSet("ignoreMissingFiles", conf)) {
          guard.awaitDeletions(scan.source, new ArrayList<>(scan.requested()));
        }
      }
    }
  }

  private static Map<Path, Object> directories(Collection<FileScan> scans) {
    Map<Path, Object> directories = new HashMap<>();
    scans.forEach(scan -> directories.putAll(scan.directories()));
    return directories;
  }
}

package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.daemon.CommittedFiles;
import io.commitbridge.internal.daemon.FailureKind;
import io.commitbridge.internal.spark.scans.ScanPartitions;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.store.Stores;
import io.commitbridge.proto.v1.ListCommittedFilesRequest.Builder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the daemon for the files of scans. If the policy falls back, a directory that the daemon
 * cannot list is left to Spark, and only a half published one is an error.
 */
final class Lister {
  private static final Logger LOG = LoggerFactory.getLogger(Lister.class);

  private final SparkSession session;
  private final Configuration conf;
  private final ReadPolicy policy;
  private final Outages outages;

  Lister(SparkSession session, Configuration conf, ReadPolicy policy) {
    this.session = session;
    this.conf = conf;
    this.policy = policy;
    outages = SessionReads.of(session).outages;
  }

  /** Whether the daemon or its store is known to be unavailable for one table's directories. */
  boolean isAbsent(Collection<Path> directories) {
    return directories.stream().limit(1).anyMatch(it -> outages.affects(it, conf));
  }

  /**
   * Lists the directories of each table at one instant. It sends nothing if there is no table.
   *
   * @param options sets the further fields of each request
   */
  Listing list(Collection<List<FileScan>> tables, UnaryOperator<Builder> options)
      throws IOException {
    Listing listing = new Listing(new HashMap<>(), new HashSet<>(), System.nanoTime());
    addTo(listing, tables, options);
    tables.forEach(scans -> scans.forEach(scan -> scan.take(listing)));
    return listing;
  }

  private void addTo(Listing listing, Collection<List<FileScan>> tables,
      UnaryOperator<Builder> options) throws IOException {
    List<FileScan> scans = new ArrayList<>();
    for (List<FileScan> table : tables) {
      if (policy.fallsBack() && table.stream().anyMatch(scan -> isAbsent(scan.requested()))) {
        table.forEach(scan -> listing.failed.addAll(scan.directories().keySet()));
      } else {
        scans.addAll(table);
      }
    }
    try {
      request(listing, scans, options);
    } catch (IOException | IllegalArgumentException e) {
      if (!policy.fallsBack()) {
        throw e;
      }
      List<Path> directories = new ArrayList<>(requestsOf(scans).keySet());
      noteFailure(directories, e);
      if (tables.size() > 1) {
        // The cause may be only one of the tables.
        for (List<FileScan> table : tables) {
          addTo(listing, Collections.singleton(table), options);
        }
      } else {
        LOG.info("Spark lists {} itself, because the daemon cannot: {}", directories.get(0),
            e.getMessage());
        scans.forEach(scan -> listing.failed.addAll(scan.directories().keySet()));
      }
    }
  }

  private void request(Listing listing, List<FileScan> scans, UnaryOperator<Builder> options)
      throws IOException {
    Map<Path, FileScan> requests = requestsOf(scans);
    if (requests.isEmpty()) {
      return;
    }
    Set<Path> shallow = new HashSet<>(requests.keySet());
    scans.forEach(scan -> scan.trees().forEach(shallow::remove));
    CommittedFiles result = policy.stores(conf).listCommittedFiles(
        new ArrayList<>(requests.keySet()),
        request -> withShallow(options.apply(request), shallow),
        (directory, files) -> requests.get(directory).hasListed(directory, files));
    boolean isWidened = false;
    for (FileScan scan : scans) {
      isWidened |= !result.header.getUnchanged() && scan.widen(result.files.keySet());
    }
    if (isWidened) {
      request(listing, scans, options);
    } else {
      scans.forEach(scan -> scan.addTo(listing, result));
    }
  }

  private static Builder withShallow(Builder request, Set<Path> directories) {
    directories.forEach(directory -> request.addShallowDirectories(directory.toString()));
    return request;
  }

  private static Map<Path, FileScan> requestsOf(List<FileScan> scans) {
    Map<Path, FileScan> requests = new HashMap<>();
    scans.forEach(scan -> scan.requested().forEach(directory -> requests.put(directory, scan)));
    return requests;
  }

  /** Remembers an outage, and throws the error if Spark's listing cannot stand in. */
  private void noteFailure(List<Path> directories, Exception error) throws IOException {
    FailureKind kind = FailureKind.of(error);
    if (kind == FailureKind.INTERRUPTED || kind == FailureKind.HALF_PUBLISHED) {
      throw (IOException) error;
    }
    if (kind == FailureKind.DAEMON_DOWN || kind == FailureKind.STORE_DOWN
        && directories.stream().map(Outages::bucketOf).distinct().count() == 1) {
      outages.add(session.sparkContext(), conf, directories.get(0), error);
    }
  }

  /**
   * Whether Spark has exactly the committed files of the partitions that a scan selects. This
   * waits for the jobs in those partitions, and fails if one of them stays half published.
   */
  boolean confirms(FileScan scan) throws IOException {
    if (scan.directories().isEmpty() || !scan.source.filtersOwnListing()) {
      return false;
    }
    List<Path> selected = ScanPartitions.directories(scan.source, session);
    return selected.isEmpty() || ask(scan.source, selected, request -> request)
        .filter(result -> result.files.entrySet().stream()
            .allMatch(it -> scan.hasListedPartition(it.getKey(), it.getValue()))).isPresent();
  }

  /** Asks about a scan that keeps its own files. It returns nothing if the daemon cannot answer. */
  Optional<CommittedFiles> ask(ScanSource source, List<Path> directories,
      UnaryOperator<Builder> options) throws IOException {
    Set<Path> shallow = new HashSet<>(source.directories());
    source.roots.forEach(shallow::remove);
    try {
      return isAbsent(directories) ? Optional.empty()
          : Optional.of(Stores.impatient(conf).listCommittedFiles(directories,
              request -> withShallow(options.apply(request), shallow), (any, files) -> true));
    } catch (IOException | IllegalArgumentException e) {
      noteFailure(directories, e);
      return Optional.empty();
    }
  }
}

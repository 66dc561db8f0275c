package io.commitbridge.internal.spark.consistent;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.store.Stores;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the daemon for the files of scans. Unless the read is strict, a directory that the daemon
 * cannot list is left to Spark, and only a half published one is an error.
 */
final class Lister {
  private static final Logger LOG = LoggerFactory.getLogger(Lister.class);
  private static final List<String> HALF_PUBLISHED =
      Arrays.asList("TABLE_DAMAGED", "CONCURRENT_OPERATION");
  private static final List<String> DAEMON_OUTAGES =
      Arrays.asList(CommitbridgeException.UNREACHABLE, "DRAINING");
  private static final List<String> STORE_OUTAGES = Collections.singletonList("STORE_UNAVAILABLE");
  private static final long RETRY_INTERVAL_MS = 2_000;
  /**
   * The daemons, and the single buckets of daemons, that queries do not wait for until a background
   * thread gets an answer.
   */
  private static final Set<String> ABSENT = ConcurrentHashMap.newKeySet();

  private final SparkContext application;
  private final Configuration conf;
  private final boolean isStrict;
  private final String endpoints;

  Lister(SparkContext application, Configuration conf, boolean isStrict) {
    this.application = application;
    this.conf = conf;
    this.isStrict = isStrict;
    endpoints = conf.getTrimmed(ConfKeys.ENDPOINTS, "");
  }

  /** Whether the daemon or its store is known to be unavailable for this directory. */
  boolean isAbsent(Path directory) {
    return !isStrict && !ABSENT.isEmpty()
        && (ABSENT.contains(endpoints) || ABSENT.contains(bucketKey(directory)));
  }

  private String bucketKey(Path directory) {
    return endpoints + " " + directory.toUri().getScheme() + "://"
        + directory.toUri().getAuthority();
  }

  /** Lists the directories of each table at one instant. It sends nothing if there is no table. */
  Listing list(Collection<List<FileScan>> tables) throws IOException {
    long startNanos = System.nanoTime();
    Listing listing = new Listing(filesOf(tables), startNanos);
    for (List<FileScan> scans : tables) {
      scans.forEach(scan -> scan.take(listing));
    }
    return listing;
  }

  private Map<Path, List<FileStatus>> filesOf(Collection<List<FileScan>> tables)
      throws IOException {
    Map<Path, List<FileStatus>> files = new HashMap<>();
    Map<Path, FileScan> scans = new HashMap<>();
    for (FileScan scan : tables.stream().flatMap(List::stream).collect(Collectors.toList())) {
      scan.directories().keySet().forEach(directory -> scans.put(directory, scan));
    }
    List<Path> directories = new ArrayList<>(scans.keySet());
    directories.removeIf(this::isAbsent);
    if (directories.isEmpty()) {
      return files;
    }
    try {
      Stores stores = isStrict ? new Stores(conf, Progress.NONE) : Stores.impatient(conf);
      return stores.listCommittedFiles(
          directories, (directory, listed) -> scans.get(directory).hasListed(directory, listed));
    } catch (IOException | IllegalArgumentException e) {
      if (isStrict || e instanceof InterruptedIOException || hasReason(e, HALF_PUBLISHED)) {
        throw e;
      }
      Path first = directories.get(0);
      if (hasReason(e, DAEMON_OUTAGES)) {
        retryInBackground(endpoints, first, e);
      } else if (tables.size() > 1) {
        // The cause may be only one of the tables.
        for (List<FileScan> table : tables) {
          files.putAll(filesOf(Collections.singleton(table)));
        }
      } else if (hasReason(e, STORE_OUTAGES)) {
        retryInBackground(bucketKey(first), first, e);
      } else {
        LOG.info("Spark lists {} itself, because the daemon cannot: {}", first, e.getMessage());
      }
      return files;
    }
  }

  /** Whether Spark has exactly the committed files of the partitions that a scan selects. */
  boolean confirms(FileScan scan) {
    List<Path> selected = scan.selectedPartitions();
    try {
      return selected != null && (selected.isEmpty()
          || Stores.impatient(conf).listCommittedFiles(selected, scan::hasListed).entrySet()
              .stream().allMatch(it -> scan.hasListed(it.getKey(), it.getValue())));
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean hasReason(Exception error, List<String> reasons) {
    return error instanceof CommitbridgeException
        && reasons.contains(((CommitbridgeException) error).getReason());
  }

  private void retryInBackground(String key, Path directory, Exception error) {
    DaemonClient client = new DaemonClient(new Settings(conf), Progress.NONE).impatient();
    if (!ABSENT.add(key)) {
      return;
    }
    LOG.warn("Queries may see part of a job until the daemon answers again, because Spark lists"
        + " their files itself. {}", error.getMessage());
    Thread thread = new Thread(() -> {
      try {
        awaitAnswer(client, directory, !key.equals(endpoints));
      } finally {
        ABSENT.remove(key);
      }
    }, "commitbridge-read-retry");
    thread.setDaemon(true);
    thread.start();
  }

  private void awaitAnswer(DaemonClient client, Path directory, boolean needsStore) {
    while (!application.isStopped()) {
      try {
        Retry.sleep(RETRY_INTERVAL_MS, "The wait for the daemon");
        client.listCommittedFiles(Collections.singletonList(directory));
      } catch (IOException e) {
        if (hasReason(e, DAEMON_OUTAGES) || needsStore && hasReason(e, STORE_OUTAGES)) {
          continue;
        }
      }
      LOG.info("The daemon at {} answers again, so new reads see whole jobs", endpoints);
      return;
    }
  }
}

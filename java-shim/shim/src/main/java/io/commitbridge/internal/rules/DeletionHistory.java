package io.commitbridge.internal.rules;

import io.commitbridge.proto.v1.OwnDeletion;
import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.Path;

/** Remembers which directories an application has emptied. See docs/decisions/0089. */
final class DeletionHistory {
  /** The history of the application in this JVM. */
  static final DeletionHistory OWN = new DeletionHistory();
  /** Also the most deletions that SetupJob accepts. */
  static final int MAX_ENTRIES = 10_000;
  /** The source of rows that may come from any scan of the application, such as a checkpoint's. */
  static final String ANY_SCAN = "?";
  /** The source of local rows, which may come from any query that the driver has collected. */
  static final String DRIVER = "!";
  /** The time of a read that may precede every deletion. */
  static final long LONG_AGO = Long.MIN_VALUE;
  static final int MAX_SOURCES = 100;
  /** Overlaps every place. */
  private static final String ANYWHERE = "";

  private final Map<String, Deletion> deletions = new LinkedHashMap<>();
  /** When each key was last used for a destination. */
  private final Map<String, Long> uses = new LinkedHashMap<>();
  /** For each written place, the places whose rows it got, and when it first got them. */
  private final Map<String, Map<String, Long>> copies = new LinkedHashMap<>();
  /** When the application first read each place. */
  private final Map<String, Long> scans = new HashMap<>();
  /** When a query may first have brought the rows of each place to the driver. */
  private final Map<String, Long> collections = new HashMap<>();

  /** One directory of a table. */
  static final class Deletion {
    private final Path directory;
    private final String place;
    /** A partition's location may be outside its table, which is the destination of a write. */
    private final String table;
    /** False if the files remain, as after the drop of an external table. */
    private final boolean removedFiles;
    private final long nanos;
    /** The session of the first write after the deletion, or null before that write. */
    private WeakReference<Object> writer;
    private String writersKey;
    /** False if the directory was only found empty. A refusal then costs the user no data. */
    private boolean isOwn = true;

    Deletion(Path table, Path directory, boolean removedFiles, long nanos) {
      this.directory = directory;
      place = ReadHistory.placeOf(directory);
      this.table = ReadHistory.placeOf(table);
      this.removedFiles = removedFiles;
      this.nanos = nanos;
    }

    /** Returns the age at this moment, so each try of a call must ask again. */
    OwnDeletion toMessage() {
      return OwnDeletion.newBuilder().setDirectory(directory.toString())
          .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos)).build();
    }

    private boolean affects(String destination) {
      return table.equals(destination) || ReadHistory.overlap(place, destination);
    }

    /** Whether the write of rows with these origins would bring the deleted rows back. */
    private boolean isUndoneBy(Map<String, Long> origins) {
      return origins.entrySet().stream()
          .anyMatch(origin -> origin.getValue() < nanos && affects(origin.getKey()));
    }
  }

  synchronized void add(Deletion deletion) {
    put(deletions, deletion.isOwn + " " + deletion.removedFiles + deletion.place, deletion);
    if (deletion.removedFiles) {
      copies.remove(deletion.place);
    }
  }

  /** Records a directory that frees keys as a deletion does, but waives no refusal. */
  synchronized void foundEmpty(Deletion deletion) {
    deletion.isOwn = false;
    add(deletion);
  }

  /** Records that a query reads these places. */
  synchronized void scanned(Collection<String> places) {
    long nanos = System.nanoTime();
    places.forEach(place -> addRead(scans, place, nanos));
  }

  /** Records that a query may bring the rows of these places to the driver. */
  synchronized void collected(Collection<String> places) {
    long nanos = System.nanoTime();
    places.forEach(place -> addRead(collections, place, nanos));
  }

  /** Records that the application may have read any place without a record. */
  synchronized void missedScans() {
    addRead(scans, ANYWHERE, LONG_AGO);
  }

  /**
   * Records an overwrite, unless it is a compaction, which keeps the old rows.
   *
   * @param sources the places that its query read, and the earliest time of each read
   * @param nanos a time just before its commit
   */
  synchronized void overwritten(
      Path table, Collection<Path> directories, Map<String, Long> sources, long nanos) {
    Map<String, Long> origins = withScans(originsOf(sources, nanos - 1), table);
    for (Path directory : directories) {
      Deletion deletion = new Deletion(table, directory, true, nanos);
      if (!deletion.isUndoneBy(origins)) {
        add(deletion);
      }
    }
  }

  /**
   * Records a successful write.
   *
   * @param key its idempotency key, or null
   * @param sources the places that its query read, and the earliest time of each read
   */
  synchronized void written(
      Path destination, Object session, String key, Map<String, Long> sources) {
    String place = ReadHistory.placeOf(destination);
    long nanos = System.nanoTime();
    Map<String, Long> origins = originsOf(sources, nanos);
    Map<String, Long> possible = withScans(origins, destination);
    deletions.values().removeIf(it -> it.affects(place) && it.isUndoneBy(possible));
    affecting(destination).filter(it -> it.writer == null).forEach(it -> {
      it.writer = new WeakReference<>(session);
      it.writersKey = key;
    });
    if (key != null) {
      put(uses, place + "\n" + key, nanos);
    }
    Map<String, Long> known = copies.getOrDefault(place, new HashMap<>());
    origins.forEach((source, since) -> {
      // A table's own rows are no copy, because they are deleted with it.
      if (known.size() < MAX_SOURCES && !ReadHistory.overlap(source, place)) {
        known.merge(source, since, Math::min);
      }
    });
    if (!known.isEmpty()) {
      put(copies, place, known);
    }
  }

  /**
   * Returns the deletions that may have removed the first run's data of a keyed write. If another
   * session has filled the directory again, it may have restored those rows, as a full refresh on a
   * shared server does.
   */
  synchronized List<Deletion> before(Path destination, Object session, String key) {
    Long used = uses.get(ReadHistory.placeOf(destination) + "\n" + key);
    return affecting(destination)
        .filter(it -> it.removedFiles && (it.writer == null || it.writer.get() == session))
        .filter(it -> used == null || it.nanos - used > 0)
        .collect(Collectors.toList());
  }

  /**
   * Whether a write fills what the application has deleted, alone or with earlier writes that had
   * the same key.
   */
  synchronized boolean isRefill(Path destination, Object session, String key) {
    return affecting(destination).filter(it -> it.isOwn).anyMatch(it -> it.writer == null
        || it.writer.get() == session && key != null && key.equals(it.writersKey));
  }

  /** Whether the application has deleted files there, and has written nothing there since. */
  synchronized boolean isEmptied(Path destination) {
    return affecting(destination).anyMatch(it -> it.isOwn && it.removedFiles && it.writer == null);
  }

  private Stream<Deletion> affecting(Path destination) {
    String place = ReadHistory.placeOf(destination);
    return deletions.values().stream().filter(it -> it.affects(place));
  }

  private Map<String, Long> originsOf(Map<String, Long> sources, long latestNanos) {
    Map<String, Long> origins = new HashMap<>();
    sources.forEach((source, readNanos) -> {
      origins.merge(source, Math.min(readNanos, latestNanos), Math::min);
      copies.getOrDefault(source, Collections.emptyMap())
          .forEach((origin, since) -> origins.merge(origin, since, Math::min));
    });
    return origins;
  }

  /** Replaces {@link #ANY_SCAN} and {@link #DRIVER} with their reads that overlap a table. */
  private Map<String, Long> withScans(Map<String, Long> origins, Path table) {
    Map<String, Long> all = new HashMap<>(origins);
    replace(all, ANY_SCAN, scans, table);
    replace(all, DRIVER, collections, table);
    return all;
  }

  private static void replace(
      Map<String, Long> origins, String source, Map<String, Long> reads, Path table) {
    if (origins.remove(source) != null) {
      String place = ReadHistory.placeOf(table);
      reads.entrySet().stream().filter(read -> ReadHistory.overlap(read.getKey(), place))
          .forEach(read -> origins.merge(read.getKey(), read.getValue(), Math::min));
    }
  }

  private static void addRead(Map<String, Long> reads, String place, long nanos) {
    boolean fits = reads.size() < MAX_ENTRIES || reads.containsKey(place);
    reads.merge(fits ? place : ANYWHERE, nanos, Math::min);
  }

  /** Forgets the oldest entry of a full map. */
  private static <V> void put(Map<String, V> map, String name, V value) {
    map.remove(name);
    map.put(name, value);
    if (map.size() > MAX_ENTRIES) {
      map.remove(map.keySet().iterator().next());
    }
  }
}

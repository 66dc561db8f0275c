package io.commitbridge.internal.spark.history;

import com.google.common.collect.MapMaker;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.proto.v1.ReadAge;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.fs.Path;

/** Remembers which directories an application has read, and since when. */
public final class ReadHistory {
  public static final long JVM_START_NANOS = System.nanoTime()
      - TimeUnit.MILLISECONDS.toNanos(ManagementFactory.getRuntimeMXBean().getUptime());
  /** Spark lists files before any rule runs, so a plain read may be as old as the JVM. */
  public static final Read PLAIN = new Read(JVM_START_NANOS, false);
  /** The option in which a consistent scan has the {@link System#nanoTime} of its listing. */
  public static final String LISTED_AT = "commitbridge.internal.listed-at";
  /** A scan of a table's partitions has one place for each. */
  static final int MAX_PLACES = 10 * History.MAX_ENTRIES;

  private final Map<Place, Read> reads = new HashMap<>();
  /** The latest STALE_READ of each directory that was checked. */
  private final Map<Place, Refusal> refusals = new HashMap<>();
  /** Like {@link #refusals}, but set before Spark lists and caches the directory again. */
  private final Map<Place, Long> outdatedNanos = new HashMap<>();
  private final Set<Object> recordedSessions =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  /** The start of the oldest of some reads, and whether all of them were consistent. */
  public static final class Read {
    private final long sinceNanos;
    private final boolean isConsistent;
    private final int levelsAbove;

    public Read(long sinceNanos, boolean isConsistent) {
      this(sinceNanos, isConsistent, 0);
    }

    private Read(long sinceNanos, boolean isConsistent, int levelsAbove) {
      this.sinceNanos = sinceNanos;
      this.isConsistent = isConsistent;
      this.levelsAbove = levelsAbove;
    }

    /** Returns the age at this moment, so each try of a call must ask again. */
    public ReadAge age() {
      return ReadAge.newBuilder().setConsistent(isConsistent).setLevelsAbove(levelsAbove)
          .setMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos)).build();
    }

    private Read and(Read other) {
      return new Read(Math.min(sinceNanos, other.sinceNanos), isConsistent && other.isConsistent);
    }
  }

  private static final class Refusal {
    private final long nanos = System.nanoTime();
    private final Set<Object> refreshed =
        Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());
    private final Set<Place> readAgain = new HashSet<>();
  }

  /** All files of a directory share one place, which does not include its subdirectories. */
  public static Place placeOfFile(Path file) {
    return Place.of(file.getParent()).child("*");
  }

  public synchronized void add(Place place, Read read) {
    reads.merge(reads.size() < MAX_PLACES ? place : Place.ANYWHERE, read, Read::and);
  }

  /** Notes that the session has the extension, which records each of its scans. */
  public void addSession(Object session) {
    recordedSessions.add(session);
  }

  public boolean isRecorded(Object session) {
    return recordedSessions.contains(session);
  }

  /** Returns the reads that a write to the destination may depend on, or null if there is none. */
  public synchronized Read of(Path destination) {
    Place table = Place.of(tableOf(destination));
    Read read = reads.entrySet().stream().filter(it -> it.getKey().overlaps(table))
        .map(Map.Entry::getValue).reduce(Read::and).orElse(null);
    if (read == null) {
      return null;
    }
    Path checked = outermostRead(destination);
    // If the destination itself was read, only a new scan of it ends a refusal.
    Place own = Place.of(destination);
    Place needed = reads.keySet().stream().anyMatch(it -> it.overlaps(own)) ? own : table;
    long sinceNanos = read.sinceNanos;
    for (Path above = checked; above != null; above = above.getParent()) {
      Refusal refusal = refusals.get(Place.of(above));
      if (refusal != null && refusal.readAgain.stream().anyMatch(it -> it.overlaps(needed))) {
        sinceNanos = Math.max(sinceNanos, refusal.nanos);
      }
    }
    return new Read(sinceNanos, read.isConsistent, destination.depth() - checked.depth());
  }

  /**
   * Returns the highest directory above the destination that was read, or the destination. A read
   * of other partitions counts as a read of their table, because Spark expands a glob into them.
   */
  public synchronized Path outermostRead(Path destination) {
    Path table = tableOf(destination);
    Place all = Place.of(table);
    Place own = Place.of(destination);
    boolean readsOthers =
        reads.keySet().stream().anyMatch(it -> it.overlaps(all) && !it.overlaps(own));
    Path outermost = readsOthers || reads.containsKey(Place.ANYWHERE) ? table : destination;
    for (Path above = outermost; above != null; above = above.getParent()) {
      outermost = reads.containsKey(Place.of(above)) ? above : outermost;
    }
    return outermost;
  }

  /** Whether a read includes the whole destination, or overlaps one of the directories in it. */
  public synchronized boolean hasRead(Path destination, Collection<Path> directories) {
    Place whole = Place.of(destination);
    List<Place> parts = new ArrayList<>();
    directories.forEach(directory -> parts.add(Place.of(directory)));
    return reads.keySet().stream().filter(read -> read.overlaps(whole)).anyMatch(
        read -> whole.isWithin(read) || parts.stream().anyMatch(part -> read.overlaps(part)));
  }

  private static Path tableOf(Path destination) {
    return destination.getName().contains("=") ? tableOf(destination.getParent()) : destination;
  }

  /** Records the time of a STALE_READ. Call it before Spark's caches are refreshed. */
  public synchronized void outdated(Path destination) {
    outdatedNanos.put(Place.of(outermostRead(destination)), System.nanoTime());
  }

  /** Returns true if a write to this place has failed with STALE_READ since the given time. */
  public synchronized boolean isOutdated(Place place, long listedNanos) {
    return outdatedNanos.entrySet().stream()
        .anyMatch(it -> it.getValue() - listedNanos > 0 && it.getKey().overlaps(place));
  }

  /** Records a STALE_READ. The age stays as it is until {@link #readAgain}. */
  public synchronized void refused(Path destination) {
    refusals.put(Place.of(outermostRead(destination)), new Refusal());
  }

  public synchronized boolean hasRefusals() {
    return !refusals.isEmpty();
  }

  /** Runs the refresh of an index, if the index may have listed its places before a refusal. */
  public void refreshIfStale(Object index, Set<Place> places, Runnable refresh) {
    List<Refusal> missed = refusalsIn(places);
    missed.removeIf(refusal -> refusal.refreshed.contains(index));
    if (!missed.isEmpty()) {
      refresh.run();
      missed.forEach(refusal -> refusal.refreshed.add(index));
    }
  }

  public boolean isRefreshed(Object index, Set<Place> places) {
    return refusalsIn(places).stream().allMatch(refusal -> refusal.refreshed.contains(index));
  }

  /** Records a scan whose files were listed after the refusals so far. */
  public synchronized void readAgain(Set<Place> places) {
    for (Refusal refusal : refusalsIn(places)) {
      refusal.readAgain.addAll(
          refusal.readAgain.size() < MAX_PLACES ? places : Collections.singleton(Place.ANYWHERE));
    }
  }

  private synchronized List<Refusal> refusalsIn(Set<Place> places) {
    List<Refusal> found = new ArrayList<>();
    refusals.forEach((checked, refusal) -> {
      if (places.stream().anyMatch(place -> place.overlaps(checked))) {
        found.add(refusal);
      }
    });
    return found;
  }
}

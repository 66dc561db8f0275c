package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import java.lang.ref.WeakReference;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/**
 * Remembers the directories in which an application has deleted data. See
 * docs/design/keys.md#own-deletions.
 */
public final class DeletionHistory {
  private final Map<String, Deletion> deletions = new LinkedHashMap<>();
  /** For each table, one deletion that stands for those which no longer fit into the map above. */
  private final Map<Place, Deletion> forgotten = new LinkedHashMap<>();
  /** When each key was last used for a destination. */
  private final Map<String, Long> uses = new LinkedHashMap<>();
  /** The dropped tables and databases whose directories are not known yet, by their names. */
  private final Map<List<String>, Drop> drops = new LinkedHashMap<>();

  private static final class Drop {
    private final long nanos = System.nanoTime();
    private final WeakReference<Object> session;

    Drop(Object session) {
      this.session = new WeakReference<>(session);
    }
  }

  public synchronized void add(Deletion deletion) {
    putLater(deletions, deletion.kind + " " + deletion.place, deletion);
    // SetupJob must have room for one forgotten deletion too.
    if (deletions.size() == History.MAX_ENTRIES) {
      Deletion oldest = deletions.remove(deletions.keySet().iterator().next());
      putLater(forgotten, oldest.table, oldest.widened());
    }
  }

  /** A drop by name is added only when a write has located it, which may be after later ones. */
  private static <K> void putLater(Map<K, Deletion> map, K name, Deletion deletion) {
    Deletion known = map.get(name);
    if (known == null || known.nanos <= deletion.nanos) {
      History.put(map, name, deletion);
    }
  }

  public synchronized void droppedByName(List<String> name, Object session) {
    History.put(drops, name, new Drop(session));
  }

  /**
   * Replaces dropped names with their directories.
   *
   * @param directoryOf returns null for a name that it leaves for later. It may call the metastore,
   *     so it runs without the lock.
   */
  public void locateDrops(Function<List<String>, Path> directoryOf) {
    Map<List<String>, Drop> pending;
    synchronized (this) {
      pending = new LinkedHashMap<>(drops);
    }
    pending.forEach((name, drop) -> {
      Path directory = directoryOf.apply(name);
      synchronized (this) {
        if (directory != null && drops.remove(name, drop)) {
          // A session that has ended is another session for every write.
          Object session = drop.session.get();
          add(new Deletion(directory, directory, Kind.FOUND_NOTHING,
              session == null ? drop : session, drop.nanos));
        }
      }
    });
  }

  /** Records that a write with this key has succeeded, even if it was skipped. */
  public synchronized void used(Path destination, String key) {
    History.put(uses, Place.of(destination) + "\n" + key, System.nanoTime());
  }

  /** Records that the destination has got rows, from a write whose key may be null. */
  public synchronized void filled(Path destination, String key) {
    affecting(destination).filter(it -> !it.isFilled).forEach(it -> {
      it.isFilled = true;
      it.fillingKey = key;
    });
  }

  /**
   * Returns the deletions since this driver's last use of a key. The daemon would discard the older
   * ones too, but its clock may be too coarse to order the statements of a quick program.
   */
  public synchronized List<Deletion> sinceUseOf(Path destination, String key) {
    Long used = uses.get(Place.of(destination) + "\n" + key);
    Place place = Place.of(destination);
    Stream<Deletion> lastForgotten = forgotten.values().stream().filter(it -> it.affects(place))
        .sorted(Comparator.comparingLong(it -> -it.nanos)).limit(1);
    return Stream.concat(affecting(destination), lastForgotten)
        .filter(it -> used == null || it.nanos > used).collect(Collectors.toList());
  }

  /** Whether a table has lost data, and only writes with this key have filled it since. */
  public synchronized boolean awaitsRefill(Path destination, String key) {
    return affecting(destination).anyMatch(it -> it.kind != Kind.FOUND_NOTHING
        && (!it.isFilled || key != null && key.equals(it.fillingKey)));
  }

  /** Whether the application has deleted files there, and has written no row there since. */
  public synchronized boolean isEmptied(Path destination) {
    return affecting(destination).anyMatch(it -> it.kind == Kind.DELETED && !it.isFilled);
  }

  /** Whether the file is older than this application's drop of its external table or partition. */
  public synchronized boolean hasLeftBehind(FileStatus file) {
    Place place = Place.of(file.getPath());
    return deletions.values().stream().anyMatch(it -> it.kind == Kind.LEFT_FILES
        && place.isWithin(it.place) && it.millis >= file.getModificationTime());
  }

  private Stream<Deletion> affecting(Path destination) {
    Place place = Place.of(destination);
    return deletions.values().stream().filter(it -> it.affects(place));
  }
}

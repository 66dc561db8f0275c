package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.fs.Path;

/** A set of directories, which knows the path of each {@link Place}. */
final class Places {
  private final Map<Place, Path> paths = new HashMap<>();

  Places(Collection<Path> directories) {
    directories.forEach(directory -> paths.put(Place.of(directory), directory));
  }

  /** Returns the directory of this set that holds the place, or null. */
  Place holderOf(Place place) {
    return place.nearestIn(paths.keySet());
  }

  boolean holds(Place place) {
    return place != null && holderOf(place) != null;
  }

  /** Whether a directory of one set is in a directory of the other. */
  boolean overlaps(Places other) {
    return all().stream().anyMatch(other::holds) || other.all().stream().anyMatch(this::holds);
  }

  Collection<Place> all() {
    return paths.keySet();
  }

  Collection<Path> paths() {
    return paths.values();
  }

  Path pathOf(Place place) {
    return paths.get(place);
  }
}

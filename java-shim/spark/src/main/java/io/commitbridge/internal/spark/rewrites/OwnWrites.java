package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.WriteAuthor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.FileStatus;

/**
 * Recognizes the files that a {@link WriteAuthor} has written itself. A DataFrame may have listed
 * its table before those writes, and they must not look like the work of another job. See
 * docs/design/rewrites.md#own-writes.
 */
public final class OwnWrites {
  /** Stores round the date of a file down to this. */
  static final long DATE_PRECISION_MS = 1_000;

  private final Map<String, FinishedJob> named = new HashMap<>();
  private final List<FinishedJob> unnamed = new ArrayList<>();
  private final Places replaced;
  private final long queryId;
  private final Predicate<FinishedJob> isRepeated;
  private final Map<FinishedJob, Boolean> repeated = new HashMap<>();
  private FinishedJob latest;

  /**
   * Takes the writes from the oldest to the latest.
   *
   * @param isRepeated whether the overwrite has all inputs of a write
   */
  OwnWrites(List<FinishedJob> writes, Replaced replaced, long queryId,
      Predicate<FinishedJob> isRepeated) {
    this.replaced = replaced.places;
    this.queryId = queryId;
    this.isRepeated = isRepeated;
    for (FinishedJob write : writes) {
      // The program may have moved the files of a write elsewhere into the destination.
      if (write.id != null) {
        named.put(write.id, write);
      }
      if (write.place.overlaps(replaced.destination) || this.replaced.holds(write.place)) {
        latest = write;
        if (write.id == null) {
          unnamed.add(write);
        }
      }
    }
  }

  /** Returns the write that has published a file, or null if it is not one of these. */
  FinishedJob writerOf(FileStatus file) {
    FinishedJob byName = named.get(FinishedJob.idIn(file));
    long dateMs = file.getModificationTime();
    return byName != null ? byName : unnamed.stream()
        .filter(write -> dateMs > write.startMs - DATE_PRECISION_MS && dateMs <= write.endMs
            && Place.of(file.getPath()).isWithin(write.place))
        .reduce((earlier, later) -> later).orElse(null);
  }

  boolean hasOverwritten(FileStatus file) {
    FinishedJob writer = writerOf(file);
    return writer != null && writer.replaces;
  }

  /** Whether one of these writes has replaced the directory, or a part of its table. */
  boolean mayHaveReplaced(Place place) {
    return Stream.concat(named.values().stream(), unnamed.stream())
        .anyMatch(write -> write.replaces && place.isWithin(write.place));
  }

  /** Returns false if there is no write, or if each listing of the scan has seen the latest. */
  boolean mayBeMissedBy(DirectoryReads scan) {
    Set<Place> places = scan.withFiles();
    return latest != null && (latest.id == null || places.isEmpty() || !places.stream().allMatch(
        place -> scan.filesIn(place).keySet().stream().anyMatch(name -> name.contains(latest.id))));
  }

  boolean isRepeated(FinishedJob write) {
    return repeated.computeIfAbsent(write, isRepeated::test);
  }

  /**
   * Whether the overwrite may delete an own file whatever it has read. That is a file of the same
   * statement, one that the program has moved there, or one of a directory that it reloads.
   */
  boolean isReplacedOnPurpose(FileStatus file) {
    FinishedJob writer = writerOf(file);
    Place place = Place.around(file);
    return writer.queryId == queryId || !place.isWithin(writer.place)
        || writer.replaces && replaced.all().contains(place);
  }

  /**
   * Tests whether an overwrite has replaced files that an input had read. To write that input back
   * then restores an older state, as a notebook cell does when it runs again.
   *
   * @param read the directories in which the input has found files
   */
  Predicate<FinishedJob> undoable(Set<Place> read, DirectoryReads present) {
    Set<FinishedJob> found = read.stream().flatMap(it -> present.filesIn(it).values().stream())
        .map(this::writerOf).collect(Collectors.toSet());
    boolean isAllGone = found.isEmpty() && !read.isEmpty();
    return write -> write.replaces && (found.contains(write) || isAllGone);
  }

  /**
   * Changes a scan as if it had listed after these writes, except for those that have only added
   * rows. The overwrite would lose their rows, like those of any other writer.
   */
  void addTo(DirectoryReads scan, DirectoryReads current) {
    Predicate<FinishedJob> mayDelete = undoable(new HashSet<>(scan.withFiles()), current)
        .or(write -> write.replaces && isRepeated(write));
    for (Place place : current.withFiles()) {
      Map<String, FileStatus> read = scan.filesIn(place);
      Map<String, FileStatus> present = current.filesIn(place);
      boolean isCovered = scan.covers(place);
      boolean isReplaced = false;
      for (FileStatus file : present.values()) {
        FinishedJob writer = writerOf(file);
        if (writer == null || !isReplacedOnPurpose(file) && !mayDelete.test(writer)) {
          continue;
        }
        boolean isRead = read.containsKey(file.getPath().getName());
        isReplaced |= writer.replaces && !isRead;
        // A write without an ID may have reused the name of a file that the scan has listed.
        if (isRead ? writer.id == null : isCovered) {
          scan.add(place, file);
        }
      }
      if (isReplaced) {
        read.keySet().retainAll(present.keySet());
      }
    }
  }
}

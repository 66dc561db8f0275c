package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.WriteAuthor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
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
  private FinishedJob latest;

  /** Takes the writes from the oldest to the latest. */
  OwnWrites(List<FinishedJob> writes, Predicate<Place> isNear) {
    for (FinishedJob write : writes) {
      // The program may have moved the files of a write elsewhere into the destination.
      if (write.id != null) {
        named.put(write.id, write);
      }
      if (isNear.test(write.place)) {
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

  /**
   * Changes a scan as if it had listed after these writes, except for the appends of earlier
   * statements. The overwrite would lose their rows, like those of any other writer.
   */
  void addTo(DirectoryReads scan, DirectoryReads current, long queryId) {
    for (Place place : current.withFiles()) {
      Map<String, FileStatus> read = scan.filesIn(place);
      Map<String, FileStatus> present = current.filesIn(place);
      boolean isCovered = scan.covers(place);
      boolean isReplaced = false;
      for (FileStatus file : present.values()) {
        FinishedJob writer = writerOf(file);
        if (writer == null
            || !writer.replaces && place.isWithin(writer.place) && writer.queryId != queryId) {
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

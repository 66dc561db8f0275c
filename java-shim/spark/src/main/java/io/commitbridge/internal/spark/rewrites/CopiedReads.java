package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;

/**
 * Names what one input of an overwrite has read through copies. It names only files that still
 * exist, because a program may delete the original once it has its copy.
 */
final class CopiedReads {
  private final Replaced replaced;
  /** A list for each copy, from the latest to the oldest. */
  private final List<List<EarlierScan>> copies;
  /** The scans that may have looked into the replaced directories, with their extents. */
  private final Map<EarlierScan, DirectoryReads> extents = new IdentityHashMap<>();

  CopiedReads(List<List<EarlierScan>> copies, Replaced replaced) {
    this.replaced = replaced;
    this.copies = copies;
    copies.forEach(scans -> scans.forEach(it -> extents.put(it, it.scope.extentsIn(replaced))));
    extents.values().removeIf(reads -> reads.places().isEmpty());
  }

  /** Whether any of the scans may have looked into the replaced directories. */
  boolean isNear() {
    return !extents.isEmpty();
  }

  List<ScanScope> scopes() {
    return extents.keySet().stream().map(scan -> scan.scope).collect(Collectors.toList());
  }

  /** Names each present file but the missed ones, which the daemon then finds to be new. */
  DirectoryReads find(OwnWrites own) throws IOException {
    DirectoryReads reads = new DirectoryReads();
    extents.values().forEach(reads::addExtents);
    DirectoryReads present = replaced.filesAround(reads.places());
    for (Place place : present.withFiles()) {
      if (!reads.covers(place)) {
        continue;
      }
      List<FileStatus> open = new ArrayList<>(present.filesIn(place).values());
      open.forEach(file -> reads.add(place, file));
      open.removeIf(file -> own.writerOf(file) != null);
      // The latest copy whose scans have either seen or missed a file decides about that file.
      for (int i = 0; i < copies.size() && !open.isEmpty(); i++) {
        List<EarlierScan> scans = new ArrayList<>(copies.get(i));
        scans.removeIf(it -> !extents.containsKey(it) || !extents.get(it).covers(place)
            || !it.scope.filter.accepts(place));
        open.stream().filter(file -> scans.stream().anyMatch(scan -> hasMissed(scan, file)))
            .forEach(file -> reads.filesIn(place).remove(file.getPath().getName()));
        open.removeIf(file -> scans.stream().anyMatch(scan -> scan.hasSeen(file)));
      }
    }
    return reads;
  }

  private boolean hasMissed(EarlierScan scan, FileStatus file) {
    return !scan.hasSeen(file) && scan.scope.wouldRead(file, replaced);
  }
}

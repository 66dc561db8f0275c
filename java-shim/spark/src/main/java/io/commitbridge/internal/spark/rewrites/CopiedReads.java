package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;

/**
 * Names what one input of an overwrite has read through copies. It names only files that still
 * exist, because a program may delete the original once it has its copy.
 */
final class CopiedReads {
  private final Replaced replaced;
  /** The scans that may have looked into the replaced directories, from the latest copy on. */
  private final Map<Copy, List<EarlierScan>> copies = new LinkedHashMap<>();
  private final Map<EarlierScan, DirectoryReads> extents = new IdentityHashMap<>();
  /** The copies that have missed a file. */
  final Set<Copy> stale = new HashSet<>();
  /** Whether files that the input has read are gone, so that nothing else may have its rows. */
  boolean isOnlyCopy;

  CopiedReads(Replaced replaced) {
    this.replaced = replaced;
  }

  /** Takes the copies from the latest to the oldest. */
  void add(Copy copy, EarlierScan scan) {
    DirectoryReads reads = scan.scope.extentsIn(replaced);
    if (!reads.places().isEmpty()) {
      extents.put(scan, reads);
      copies.computeIfAbsent(copy, any -> new ArrayList<>()).add(scan);
    }
  }

  /** Whether any of the scans may have looked into the replaced directories. */
  boolean isNear() {
    return !extents.isEmpty();
  }

  /** Whether only the columns of local data suggest that the input has rows of the table. */
  boolean isPresumed() {
    return copies.keySet().stream().allMatch(copy -> copy.columns != null);
  }

  List<ScanScope> scopes() {
    return extents.keySet().stream().map(scan -> scan.scope).collect(Collectors.toList());
  }

  /**
   * Names each present file but the missed ones, which the daemon then finds to be new.
   *
   * @param isScanned whether the overwrite's own query has read a file
   */
  DirectoryReads find(OwnWrites own, Predicate<FileStatus> isScanned) throws IOException {
    DirectoryReads reads = new DirectoryReads();
    extents.values().forEach(reads::addExtents);
    DirectoryReads present = replaced.filesAround(reads.places());
    isOnlyCopy = copies.values().iterator().next().stream()
        .anyMatch(scan -> scan.hasLostDirectory(replaced.places, present)
            && present.files().noneMatch(file -> own.hasOverwritten(file) && !scan.hasSeen(file)));
    Predicate<FinishedJob> mayDelete = own.undoable(extents.keySet().stream()
        .flatMap(scan -> scan.withFiles.stream()).collect(Collectors.toSet()), present)
        .or(own::isRepeated);
    for (Place place : present.withFiles()) {
      if (!reads.covers(place)) {
        continue;
      }
      List<FileStatus> open = new ArrayList<>(present.filesIn(place).values());
      open.forEach(file -> reads.add(place, file));
      open.removeIf(file -> own.writerOf(file) == null ? isOnlyCopy && isScanned.test(file)
          : own.isReplacedOnPurpose(file) || mayDelete.test(own.writerOf(file))
              || isScanned.test(file));
      // The latest copy whose scans have either seen or missed a file decides about that file.
      copies.forEach((copy, all) -> {
        List<EarlierScan> scans = new ArrayList<>(all);
        scans.removeIf(it -> !extents.get(it).covers(place) || !it.scope.filter.accepts(place));
        if (!scans.isEmpty() && (copy.columns != null || scans.get(0).isForgotten())) {
          // Such a record only suggests that the overwrite has its rows.
          open.removeIf(file -> own.writerOf(file) != null || isScanned.test(file));
        }
        for (FileStatus file : open) {
          if (scans.stream().anyMatch(scan -> hasMissed(scan, file))) {
            reads.filesIn(place).remove(file.getPath().getName());
            stale.add(copy);
          }
        }
        open.removeIf(file -> scans.stream().anyMatch(scan -> scan.hasSeen(file)));
      });
    }
    return reads;
  }

  private boolean hasMissed(EarlierScan scan, FileStatus file) {
    return !scan.hasSeen(file) && scan.scope.wouldRead(file, replaced);
  }
}

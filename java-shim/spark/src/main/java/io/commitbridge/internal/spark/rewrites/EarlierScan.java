package io.commitbridge.internal.spark.rewrites;

import com.google.common.hash.Hashing;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;

/** What a session keeps of a scan that has gone into a copy: eight bytes for each file. */
final class EarlierScan {
  final ScanScope scope;
  /** The directories in which it has found rows. */
  final Set<Place> withFiles;
  final long recordedMs;
  private final long newestMs;
  /** Null if the scan has been forgotten. Each file that is not newer then counts as seen. */
  private final long[] hashes;
  private final boolean hasLengths;

  private EarlierScan(ScanScope scope, List<FileStatus> read, List<FileStatus> skipped,
      boolean hasLengths) {
    this.scope = scope;
    this.hasLengths = hasLengths;
    recordedMs = System.currentTimeMillis();
    withFiles = read.stream().filter(DirectoryReads::mayHaveRows).map(Place::around)
        .collect(Collectors.toSet());
    List<FileStatus> files = new ArrayList<>(read);
    files.addAll(skipped);
    hashes = files.stream().mapToLong(this::hashOf).sorted().toArray();
    newestMs = files.stream().mapToLong(FileStatus::getModificationTime).max().orElse(0);
  }

  EarlierScan(ExecutedScan scan, ScanScope scope) {
    this(scope, scan.files.get(), scan.skippedFiles(scope.filter), true);
  }

  /** Stands for a forgotten scan. */
  EarlierScan(ScanScope scope, long recordedMs) {
    this.scope = scope;
    this.recordedMs = recordedMs;
    newestMs = 0;
    withFiles = Collections.emptySet();
    hashes = null;
    hasLengths = false;
  }

  /** Describes a scan that shows only the paths of its files. */
  static EarlierScan ofNames(ScanScope scope, List<FileStatus> files) {
    return new EarlierScan(scope, files, Collections.emptyList(), false);
  }

  boolean isForgotten() {
    return hashes == null;
  }

  /** Whether the scan has listed this version of the file. */
  boolean hasSeen(FileStatus file) {
    if (isForgotten()) {
      return !SeveralPaths.isAfter(file, recordedMs);
    }
    boolean isRewritten = hasLengths && QueryReads.hasComparableDates(Place.of(file.getPath()))
        && file.getModificationTime() - newestMs >= OwnWrites.DATE_PRECISION_MS
        && FinishedJob.idIn(file).isEmpty();
    return !isRewritten && Arrays.binarySearch(hashes, hashOf(file)) >= 0;
  }

  /** Whether a replaced directory has lost all files that the scan has read there. */
  boolean hasLostDirectory(Places replaced, DirectoryReads present) {
    return isForgotten() ? present.files().noneMatch(this::hasSeen)
        : withFiles.stream().filter(replaced::holds)
            .anyMatch(place -> present.filesIn(place).values().stream().noneMatch(this::hasSeen));
  }

  /** Estimates the memory of this object, most of which may be the definition of a table. */
  long bytes() {
    return 8_000L + 8L * hashes.length
        + 200L * (withFiles.size() + scope.directories.size() + 2L * scope.spellings.size());
  }

  private long hashOf(FileStatus file) {
    return Hashing.farmHashFingerprint64().hashUnencodedChars(
        Place.of(file.getPath()) + "/" + (hasLengths ? file.getLen() : 0)).asLong();
  }
}

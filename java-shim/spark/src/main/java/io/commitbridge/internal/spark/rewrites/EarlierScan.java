package io.commitbridge.internal.spark.rewrites;

import com.google.common.hash.Hashing;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.fs.FileStatus;

/** What a session keeps of a scan that has gone into a copy: eight bytes for each file. */
final class EarlierScan {
  final ScanScope scope;
  private final long[] hashes;
  private final long newestMs;

  EarlierScan(ExecutedScan scan, ScanScope scope) {
    this.scope = scope;
    List<FileStatus> files = new ArrayList<>(scan.files.get());
    files.addAll(scan.skippedFiles(scope.filter));
    hashes = files.stream().mapToLong(EarlierScan::hashOf).sorted().toArray();
    newestMs = files.stream().mapToLong(FileStatus::getModificationTime).max().orElse(0);
  }

  /** Whether the scan has listed this version of the file. */
  boolean hasSeen(FileStatus file) {
    boolean isRewritten = QueryReads.hasComparableDates(Place.of(file.getPath()))
        && file.getModificationTime() - newestMs >= OwnWrites.DATE_PRECISION_MS
        && FinishedJob.idIn(file).isEmpty();
    return !isRewritten && Arrays.binarySearch(hashes, hashOf(file)) >= 0;
  }

  /** Estimates the memory of this object, most of which may be the definition of a table. */
  long bytes() {
    return 8_000L + 8L * hashes.length
        + 400L * (scope.directories.size() + scope.spellings.size());
  }

  private static long hashOf(FileStatus file) {
    return Hashing.farmHashFingerprint64()
        .hashUnencodedChars(Place.of(file.getPath()) + "/" + file.getLen()).asLong();
  }
}

package io.commitbridge.internal.spark.consistent;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** The committed files of some directories or globs, as one call of the daemon returned them. */
final class Listing {
  static final Listing NONE =
      new Listing(Collections.emptyMap(), Collections.emptySet(), Long.MAX_VALUE);

  /** Has no entry for a directory that has failed, or that the daemon does not serve. */
  final Map<Path, List<FileStatus>> files;
  /** The directories that the daemon could not list. */
  final Set<Path> failed;
  /** The start of the call, by {@link System#nanoTime}. It also identifies the call. */
  final long startNanos;

  Listing(Map<Path, List<FileStatus>> files, Set<Path> failed, long startNanos) {
    this.files = files;
    this.failed = failed;
    this.startNanos = startNanos;
  }

  boolean hasFailedFor(FileScan scan) {
    return !Collections.disjoint(failed, scan.directories().keySet());
  }
}

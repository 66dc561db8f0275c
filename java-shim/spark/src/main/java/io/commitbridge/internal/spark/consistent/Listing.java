package io.commitbridge.internal.spark.consistent;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** The committed files of some directories, as one call of ListCommittedFiles returned them. */
final class Listing {
  static final Listing NONE = new Listing(Collections.emptyMap(), Long.MAX_VALUE);

  /** Has no entry for a directory that the daemon does not serve. */
  final Map<Path, List<FileStatus>> files;
  /** The start of the call, by {@link System#nanoTime}. It also identifies the call. */
  final long startNanos;

  Listing(Map<Path, List<FileStatus>> files, long startNanos) {
    this.files = files;
    this.startNanos = startNanos;
  }
}

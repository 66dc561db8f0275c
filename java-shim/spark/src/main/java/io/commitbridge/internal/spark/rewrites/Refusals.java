package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Place;
import java.io.IOException;
import java.util.Collections;
import java.util.Optional;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** Words the refusals of a rewrite, each with only the remedies that apply. */
final class Refusals {
  private static final String SWITCH_OFF =
      "run SET `" + ConfKeys.SPARK_LOST_UPDATE_CHECK + "`=false before the write";

  private final QueryReads reads;
  private final Path destination;
  private final String start;
  private final boolean keepsNewFiles;

  Refusals(QueryReads reads, Path destination, boolean keepsNewFiles) {
    this.reads = reads;
    this.destination = destination;
    start = "The overwrite of " + destination + " changed nothing";
    this.keepsNewFiles = keepsNewFiles;
  }

  /** The daemon only warns of a second spelling, because it does not know the column's type. */
  void refuseSecondSpelling(Places replaced) throws IOException {
    for (ScanScope scope : reads.scopes) {
      for (Place read : scope.spellings.keySet()) {
        if (replaced.holds(scope.spellings.get(read)) && !replaced.holds(read) && hasRows(read)) {
          throw new CommitbridgeException("DESTINATION_EXISTS", start + " (DESTINATION_EXISTS),"
              + " because it has read " + read + " and would write that partition to "
              + scope.spellings.get(read) + ", so readers would get both. Name both directories in "
              + ConfKeys.REPLACE_PARTITIONS + ", or read the column as a string");
        }
      }
    }
  }

  /** A program may have deleted the directory after it has made a copy. */
  private boolean hasRows(Place directory) throws IOException {
    Place root = reads.replaced.destination;
    return directory.isWithin(root) && reads.replaced
        .with(Collections.singleton(new Path(destination, "./" + directory.below(root))))
        .filesAround(Collections.singleton(directory)).files().findAny().isPresent();
  }

  /** Returns the error for the daemon's STALE_READ. */
  String explain(String message) {
    if (reads.mayHaveOnlyCopy) {
      return message + ". But the query may hold the only copy of some rows, so its cache is kept."
          + " If another job has replaced the files, unpersist the input and read it again. If you"
          + " have deleted them, stay in this application, and " + SWITCH_OFF
          + (keepsNewFiles ? ", and remove " + ConfKeys.KEEP_NEW_FILES : "");
    }
    return lastingCause().map(it -> start + " (STALE_READ), because it has not read " + it)
        .orElseGet(() -> message + ". " + remedy());
  }

  /** Describes a missed file that a rerun would miss again. */
  private Optional<String> lastingCause() {
    Replaced now = reads.replaced.with(reads.replaced.places.paths());
    try {
      return now.filesAround(now.places.all()).files().sorted().map(file -> cause(file, now))
          .filter(cause -> !cause.isEmpty()).findFirst();
    } catch (IOException e) {
      // The daemon's own message still names the file.
      return Optional.empty();
    }
  }

  private String cause(FileStatus file, Replaced now) {
    Place place = Place.around(file);
    String name = file.getPath().getName();
    if (place.isHiddenIn(now.places.holderOf(place))
        || reads.all.stream().anyMatch(scan -> scan.filesIn(place).containsKey(name))) {
      return "";
    }
    if (reads.all.stream().noneMatch(scan -> scan.covers(place))) {
      return !keepsNewFiles ? "" : file.getPath() + ", and a compaction deletes only what it has"
          + " read. To compact single partitions, set partitionOverwriteMode to dynamic";
    }
    if (reads.scopes.stream().anyMatch(scope -> scope.isUnlisted(file, now))) {
      return file.getPath() + ", whose partition the catalog lacks. If that partition belongs to"
          + " the table, run ALTER TABLE ADD PARTITION. If it was dropped on purpose, delete its"
          + " directory instead, because adding it would bring its rows back";
    }
    return reads.scopes.stream().noneMatch(scope -> scope.isNested(file, now)) ? ""
        : file.getPath() + ", which is in a subdirectory that Spark ignores. To keep those rows,"
            + " move the files up, or read the directory with recursiveFileLookup. Otherwise delete"
            + " the subdirectory";
  }

  private String remedy() {
    if (!reads.copies.staleRows().isEmpty()) {
      return "This session has collected rows of the table with the columns that it writes, so"
          + " collect them again. If the write does not use those rows, any new query of the table"
          + " ends this refusal";
    }
    if (!reads.copies.stale.isEmpty()) {
      return "The query reads a checkpoint, an RDD or files that this session has made from the"
          + " table, so make that copy again. But if the program has deleted the table's old files,"
          + " append the copy instead. To restore it and delete the newer rows, "
          + SWITCH_OFF;
    }
    boolean isByName = reads.named.stream().anyMatch(scan -> scan.source.table.isPresent());
    return "Build the query from a new DataFrame, " + (isByName ? "after REFRESH TABLE"
        : "with mergeSchema") + " if the other write may have added a column"
        + (keepsNewFiles || reads.obstacle().isPresent() ? "" : ". If the job only compacts files, "
            + ConfKeys.KEEP_NEW_FILES + "=true keeps the appended ones");
  }
}

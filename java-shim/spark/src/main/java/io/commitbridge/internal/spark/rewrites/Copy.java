package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.WriteAuthor;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.hadoop.fs.FileStatus;

/** Rows that a query has put into files or a checkpoint, or has returned to its program. */
final class Copy {
  static final int NO_RDD = Integer.MAX_VALUE;

  final WriteAuthor author;
  /** A later copy has a higher number. {@link Copies} sets it. */
  long number;
  /** Null unless the rows are in files. */
  Place place;
  /** The UUID in the names of its files, or null. */
  String id;
  /** The hashes of its query's inputs. See {@link QueryInputs#sources}. */
  Set<Integer> sources = Collections.emptySet();
  /** Null unless the program has collected the rows. */
  Set<String> columns;
  /** Each RDD that has these rows has a higher ID. */
  int rddId = NO_RDD;
  /** The roots of the scans, if the rows were returned to the program. */
  Set<Place> roots = Collections.emptySet();
  List<EarlierScan> scans;
  /** The copies that its query has read. */
  Collection<Copy> inputs;

  Copy(WriteAuthor author, List<EarlierScan> scans, Collection<Copy> inputs) {
    this.author = author;
    this.scans = scans;
    this.inputs = inputs;
  }

  /** Returns the copies and, at any depth, their inputs, as far as those pass the test. */
  static Set<Copy> behind(Collection<Copy> copies, Predicate<Copy> test) {
    Set<Copy> found = new HashSet<>();
    Deque<Copy> pending = new ArrayDeque<>(copies);
    while (!pending.isEmpty()) {
      Copy copy = pending.pop();
      if (test.test(copy) && found.add(copy)) {
        pending.addAll(copy.inputs);
      }
    }
    return found;
  }

  long bytes() {
    return 1_000 + 50L * (inputs.size() + sources.size()) + 200L * roots.size()
        + scans.stream().mapToLong(EarlierScan::bytes).sum();
  }

  boolean isReturned() {
    return rddId != NO_RDD;
  }

  /** A subdirectory that is no partition, such as {@code tmp}, is no part of the table. */
  boolean isPartOf(Place destination) {
    return place != null && (destination.isWithin(place)
        || place.isWithin(destination) && place.below(destination).split("/")[0].contains("="));
  }

  /** Whether an RDD that starts with this file, or that has none, may be one of its scans. */
  boolean explains(Optional<FileStatus> file) {
    return file.map(it -> Place.of(it.getPath()).nearestIn(roots) != null)
        .orElseGet(() -> scans.stream().anyMatch(scan -> scan.withFiles.isEmpty()));
  }
}

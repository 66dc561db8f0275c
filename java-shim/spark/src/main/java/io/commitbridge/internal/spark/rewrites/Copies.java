package io.commitbridge.internal.spark.rewrites;

import com.google.common.collect.MapMaker;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.FinishedJob;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.scans.SessionMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.SparkSession;

/**
 * Remembers the scans from which a session's writes and checkpoints were made. An overwrite that
 * reads such a copy has missed what those scans have missed. See docs/design/rewrites.md#copies.
 */
final class Copies {
  private final long maxBytes;
  /** From the latest to the oldest. */
  private final Deque<Copy> all = new ArrayDeque<>();
  private final Map<String, Copy> byId = new HashMap<>();
  private final Map<Object, Copy> byRdd = new MapMaker().weakKeys().makeMap();
  private long bytes;

  /** The output of one write or checkpoint. */
  static final class Copy {
    private final WriteAuthor author;
    /** Null for a checkpoint. */
    private final Place place;
    /** The UUID in the names of its files, or null. */
    private final String id;
    private List<EarlierScan> scans;
    /** The copies that its query has read. */
    private Collection<Copy> inputs;

    Copy(WriteAuthor author, Place place, String id, List<EarlierScan> scans,
        Collection<Copy> inputs) {
      this.author = author;
      this.place = place;
      this.id = id;
      this.scans = scans;
      this.inputs = inputs;
    }

    private long bytes() {
      return 1_000 + 50L * inputs.size() + scans.stream().mapToLong(EarlierScan::bytes).sum();
    }

    /** A subdirectory that is no partition, such as {@code tmp}, is no part of the table. */
    private boolean isPartOf(Place destination) {
      return place != null && (destination.isWithin(place)
          || place.isWithin(destination) && place.below(destination).split("/")[0].contains("="));
    }
  }

  Copies(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  static Copies of(SparkSession session) {
    return SessionMemory.of(session).part(Copies.class, () -> new Copies(32 << 20));
  }

  /** Adds a copy, and forgets the oldest ones if needed. The RDD is null for a write. */
  synchronized void add(Copy copy, Object rdd) {
    all.addFirst(copy);
    bytes += copy.bytes();
    if (rdd != null) {
      byRdd.put(rdd, copy);
    } else if (copy.id != null) {
      byId.put(copy.id, copy);
    }
    while (bytes > maxBytes && all.size() > 1) {
      Copy oldest = all.removeLast();
      bytes -= oldest.bytes();
      byId.remove(oldest.id);
      // Later copies may still refer to it.
      oldest.scans = Collections.emptyList();
      oldest.inputs = Collections.emptyList();
    }
  }

  /** Returns the author's copies that each input of a query reads, with that input's files. */
  synchronized Map<Set<Copy>, List<FileStatus>> readBy(
      List<ExecutedScan> scans, List<RDD<?>> rdds, WriteAuthor author) {
    Map<Set<Copy>, List<FileStatus>> inputs = new HashMap<>();
    for (ExecutedScan scan : scans) {
      List<FileStatus> files = scan.files.orElse(Collections.emptyList());
      inputs.computeIfAbsent(ofFiles(scan.places, files, author), any -> new ArrayList<>())
          .addAll(files);
    }
    rdds.stream().map(byRdd::get).filter(copy -> copy != null && copy.author.isSameAs(author))
        .forEach(copy -> inputs.put(Collections.singleton(copy), Collections.emptyList()));
    inputs.keySet().removeIf(Set::isEmpty);
    return inputs;
  }

  /**
   * Returns the author's writes that a scan reads. The names of the files show them, wherever the
   * program has moved those files. Without such names, the latest write to that place counts.
   */
  private Set<Copy> ofFiles(Places roots, List<FileStatus> files, WriteAuthor author) {
    Set<Copy> named = files.stream().map(FinishedJob::idIn).map(byId::get)
        .filter(copy -> copy != null && copy.author.isSameAs(author)).collect(Collectors.toSet());
    return !named.isEmpty() ? named : all.stream()
        .filter(copy -> copy.place != null && copy.author.isSameAs(author)
            && roots.all().stream().anyMatch(copy.place::overlaps))
        .findFirst().filter(copy -> copy.id == null || files.isEmpty())
        .map(Collections::singleton).orElse(named);
  }

  /**
   * Returns the scans behind one input, with a list for each copy, from the latest to the oldest.
   * An earlier write to the destination is the table itself, and no copy of it.
   *
   * @param hasSetAside whether the scan of such a write has copied rows to another partition
   */
  synchronized List<List<EarlierScan>> scansBehind(
      Set<Copy> input, Place destination, Predicate<EarlierScan> hasSetAside) {
    Set<Copy> found = new HashSet<>();
    Deque<Copy> pending = new ArrayDeque<>(input);
    while (!pending.isEmpty()) {
      Copy copy = pending.pop();
      if (!copy.isPartOf(destination) && found.add(copy)) {
        pending.addAll(copy.inputs);
      }
    }
    found.addAll(input);
    return all.stream().filter(found::contains)
        .map(copy -> !copy.isPartOf(destination) ? copy.scans
            : copy.scans.stream().filter(hasSetAside).collect(Collectors.toList()))
        .collect(Collectors.toList());
  }
}

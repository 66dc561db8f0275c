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
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.sql.SparkSession;

/**
 * Remembers the scans from which a session's copies were made. An overwrite that reads such a copy
 * has missed what those scans have missed. See docs/design/rewrites.md#copies.
 */
final class Copies {
  /** Queries are more frequent than writes, and must not displace their copies. */
  private static final int MAX_RETURNED = 200;

  private final long maxBytes;
  /** From the latest to the oldest. */
  private final Deque<Copy> all = new ArrayDeque<>();
  private final Map<String, Copy> byId = new HashMap<>();
  private final Map<Object, Copy> byRdd = new MapMaker().weakKeys().makeMap();
  private final ForgottenCopies forgotten = new ForgottenCopies();
  /** The collected rows that have caused a refusal. */
  private final Set<Copy> refused = new HashSet<>();
  private long bytes;
  private long added;
  private int returned;

  Copies(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  static Copies of(SparkSession session) {
    return SessionMemory.of(session).part(Copies.class, () -> new Copies(32 << 20));
  }

  /** Adds a copy, and forgets the oldest ones if needed. The RDD is that of a checkpoint. */
  synchronized void add(Copy copy, Object rdd) {
    copy.number = ++added;
    all.addFirst(copy);
    bytes += copy.bytes();
    if (rdd != null) {
      byRdd.put(rdd, copy);
    } else if (copy.id != null) {
      byId.put(copy.id, copy);
    } else if (copy.isReturned() && ++returned > MAX_RETURNED) {
      forget(all.stream().filter(Copy::isReturned).reduce((later, earlier) -> earlier).get());
    }
    while (bytes > maxBytes && all.size() > 1) {
      forget(all.getLast());
    }
  }

  private void forget(Copy copy) {
    remove(copy);
    forgotten.add(copy);
  }

  private void remove(Copy copy) {
    if (all.removeLastOccurrence(copy)) {
      bytes -= copy.bytes();
      returned -= copy.isReturned() ? 1 : 0;
      byId.remove(copy.id);
    }
    refused.remove(copy);
  }

  /**
   * Returns the author's copies that each input of a query reads, with that input's files.
   *
   * @param columns the columns of the query's result and of its local data, if it has any
   */
  synchronized Map<Set<Copy>, List<FileStatus>> readBy(List<ExecutedScan> scans, RddLineage rdds,
      Collection<Set<String>> columns, WriteAuthor author) {
    Map<Set<Copy>, List<FileStatus>> inputs = new HashMap<>();
    for (ExecutedScan scan : scans) {
      List<FileStatus> files = scan.files.orElse(Collections.emptyList());
      inputs.computeIfAbsent(ofFiles(scan.places, files, author), any -> new ArrayList<>())
          .addAll(files);
    }
    List<Copy> ofRdds = new ArrayList<>();
    rdds.all.stream().map(byRdd::get).filter(copy -> copy != null && copy.author.isSameAs(author))
        .forEach(ofRdds::add);
    rdds.queries.forEach(query -> ofRdds.addAll(ofQuery(query, author)));
    rdds.hadoopScans.forEach((scan, files) -> {
      Copy copy = new Copy(author, Collections.singletonList(scan), ofNames(files, author));
      copy.number = ++added;
      ofRdds.add(copy);
    });
    ofRdds.forEach(copy -> inputs.putIfAbsent(Collections.singleton(copy), new ArrayList<>()));
    inputs.putIfAbsent(collected(columns, author), new ArrayList<>());
    inputs.keySet().removeIf(Set::isEmpty);
    return inputs;
  }

  /**
   * Returns the author's writes that a scan reads. The names of the files show them, wherever the
   * program has moved those files. Without such names, the latest write to that place counts.
   */
  private Set<Copy> ofFiles(Places roots, List<FileStatus> files, WriteAuthor author) {
    Set<Copy> named = ofNames(files, author);
    if (!named.isEmpty()) {
      return named;
    }
    Optional<Copy> latest = all.stream().filter(copy -> copy.place != null
        && copy.author.isSameAs(author) && roots.all().stream().anyMatch(copy.place::overlaps))
        .findFirst();
    return !latest.isPresent() && roots.all().stream().anyMatch(forgotten::mayHave)
        ? Collections.singleton(forgotten.copy)
        : latest.filter(copy -> copy.id == null || files.isEmpty()).map(Collections::singleton)
            .orElse(named);
  }

  private Set<Copy> ofNames(List<FileStatus> files, WriteAuthor author) {
    Set<Copy> named = new HashSet<>();
    for (String id : files.stream().map(FinishedJob::idIn).collect(Collectors.toSet())) {
      if (byId.containsKey(id) ? byId.get(id).author.isSameAs(author) : forgotten.mayHave(id)) {
        named.add(byId.getOrDefault(id, forgotten.copy));
      }
    }
    return named;
  }

  /** Spark makes the RDD of a query right after it has planned that query. */
  private Set<Copy> ofQuery(RddLineage.Query query, WriteAuthor author) {
    List<Copy> earlier =
        all.stream().filter(copy -> copy.rddId < query.rddId).collect(Collectors.toList());
    for (Copy copy : earlier) {
      if (copy.author.isSameAs(author) && copy.explains(query.firstFile)) {
        return Collections.singleton(copy);
      }
    }
    // The record of this RDD can only be forgotten if all earlier ones are.
    if (!earlier.isEmpty() || !query.firstFile.isPresent()) {
      return Collections.emptySet();
    }
    return forgotten.mayHaveRddOf(query.firstFile.get()) ? Collections.singleton(forgotten.copy)
        : ofNames(Collections.singletonList(query.firstFile.get()), author);
  }

  private Set<Copy> collected(Collection<Set<String>> columns, WriteAuthor author) {
    Set<Copy> found = all.stream().filter(copy -> copy.columns != null
        && columns.contains(copy.columns) && copy.author.isSameAs(author))
        .collect(Collectors.toSet());
    if (columns.stream().anyMatch(forgotten::mayHave)) {
      found.add(forgotten.copy);
    }
    return found;
  }

  /**
   * Returns the copies behind one input, from the latest to the oldest. An earlier write to the
   * destination is the table itself, so the chain ends there.
   */
  synchronized List<Copy> chainOf(Set<Copy> input, Place destination) {
    Set<Copy> found = Copy.behind(input, copy -> !copy.isPartOf(destination));
    found.addAll(input);
    return found.stream().sorted(Comparator.comparingLong(copy -> -copy.number))
        .collect(Collectors.toList());
  }

  boolean standsForForgotten(Copy copy) {
    return copy == forgotten.copy;
  }

  synchronized List<EarlierScan> scansOf(Copy copy, Place destination) {
    return standsForForgotten(copy) ? forgotten.scansOf(destination) : copy.scans;
  }

  /** Whether a write of this session has read nothing but these sources. */
  synchronized boolean isMadeFrom(FinishedJob write, Set<Integer> sources) {
    return byId.containsKey(write.id) && sources.containsAll(byId.get(write.id).sources);
  }

  /** Lets the next read of their tables end the refusal that these collected rows have caused. */
  synchronized void awaitRead(Collection<Copy> collected) {
    refused.addAll(collected);
  }

  /** Call this for each query. */
  synchronized void noteRead(Supplier<Places> roots) {
    for (Copy copy : new ArrayList<>(refused)) {
      if (roots.get().all().stream().anyMatch(it -> copy.roots.stream().anyMatch(it::overlaps))) {
        remove(copy);
        copy.scans = Collections.emptyList();
        copy.inputs = Collections.emptyList();
      }
    }
  }
}

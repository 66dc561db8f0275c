package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.WriteHistory.Copy;
import io.commitbridge.internal.spark.statement.WriteSources;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.Path;

/**
 * Remembers which directories an application has emptied, and what it has put there since. A
 * refill is any write to such a directory. It may have brought back the rows of a used key, which
 * must then not publish again. See docs/decisions/0089.
 */
public final class DeletionHistory {
  private final Map<String, Deletion> deletions = new LinkedHashMap<>();
  /** When each key was last used for a destination. */
  private final Map<String, Long> uses = new LinkedHashMap<>();
  /** The names of the dropped tables and databases whose directories are not known yet. */
  private final Map<List<String>, Boolean> droppedNames = new LinkedHashMap<>();
  private final WriteHistory writes = new WriteHistory();
  final WriteLog log = new WriteLog();
  private final ReadHistory reads;

  /** The facts about one write. */
  public static final class Write {
    public final Path destination;
    public final Object session;
    final WriteSources sources;
    /** The UUID in the names of its files, or null if they have none. */
    public String id;
    /** Its idempotency key, or null. */
    public String key;
    /** Whether an earlier run has used the key, which promises that both have the same rows. */
    public boolean isRerun;
    public boolean createsTable;
    public boolean addedRows = true;
    public long startMillis;

    public Write(Path destination, Object session, WriteSources sources) {
      this.destination = destination;
      this.session = session;
      this.sources = sources;
    }
  }

  DeletionHistory(ReadHistory reads) {
    this.reads = reads;
  }

  public synchronized void add(Deletion deletion) {
    String name = deletion.kind + " " + deletion.place;
    if (deletions.containsKey(name)) {
      // The earlier deletion stays, because addRows removes the new one if a compaction made it.
      History.put(deletions, "earlier " + name, deletions.remove(name));
    }
    History.put(deletions, name, deletion);
    if (deletion.leftNoFiles()) {
      writes.remove(deletion.table, deletion.place);
    }
  }

  public synchronized void droppedByName(List<String> name) {
    History.put(droppedNames, name, true);
  }

  public synchronized List<List<String>> droppedNames() {
    return new ArrayList<>(droppedNames.keySet());
  }

  /** Replaces a dropped name with its directory. */
  public synchronized void located(List<String> name, Deletion deletion) {
    droppedNames.remove(name);
    add(deletion);
  }

  /**
   * Records an overwrite, unless it writes each old row again.
   *
   * @param nanos a time just before its commit
   */
  public synchronized void overwritten(
      Write write, Collection<Path> directories, Kind kind, long nanos) {
    Path table = write.destination;
    // Only a dynamic overwrite keeps the partitions that its query leaves out.
    Place partitions = directories.contains(table) ? null : write.sources.placeOfWholePartitions();
    List<Copy> copies = writes.copiesIn(write.sources, nanos);
    for (Path directory : directories) {
      Deletion deletion = new Deletion(table, directory, kind, write.session, nanos);
      if (!deletion.isPartOf(partitions)
          && copies.stream().noneMatch(copy -> deletion.isPartOf(copy.original))) {
        add(deletion);
      }
    }
  }

  /**
   * Records a write before its tasks run. Another thread may list the table between this write's
   * commit and {@link #written}, and must recognize the new files.
   */
  public synchronized void started(Write write) {
    if (write.id != null) {
      log.add(write.id, entryOf(write));
    }
  }

  /**
   * Returns the emptied directories whose files a write may copy back into their table. The copies
   * would look like the application's own rows, so the caller must check those files first. A
   * directory in doubt or with an unkeyed refill needs no check: no key publishes there silently.
   */
  synchronized List<Deletion> rewrittenBy(Write write) {
    Place place = Place.of(write.destination);
    boolean isCopy = write.sources.copiedPlace() != null;
    List<Deletion> found = new ArrayList<>(deletions.values());
    found.removeIf(it -> !it.leftNoFiles() || it.hasUnkeyedWrite || it.hadOtherFiles
        || it.doubtNanos > it.nanos || !isCopy && !it.affects(place));
    if (!found.isEmpty()) {
      Origins origins = writes.originsOf(write.sources, System.nanoTime());
      Map<Place, Long> read = new HashMap<>();
      found.removeIf(it -> read.computeIfAbsent(it.table, origins::readNanos) == Origins.NEVER);
    }
    return found;
  }

  synchronized void foundOtherFiles(Deletion deletion) {
    deletion.hadOtherFiles = true;
  }

  /** Records a successful write. */
  public synchronized void written(Write write) {
    if (write.key != null) {
      History.put(uses, Place.of(write.destination) + "\n" + write.key, System.nanoTime());
    }
    log.add(write.id, addRows(write));
  }

  /** Records that the catalog has moved a table's files to the destination of a write. */
  public synchronized void renamed(Path from, Write write) {
    log.rename(Place.of(from), addRows(write));
  }

  private WriteLog.Entry addRows(Write write) {
    long nanos = System.nanoTime();
    WriteLog.Entry entry = entryOf(write);
    entry.endNanos = nanos;
    entry.endMillis = System.currentTimeMillis();
    // A write with a key may have been skipped, and its destination then has older files.
    if (!write.addedRows && write.key != null) {
      return entry;
    }
    Origins origins = writes.originsOf(write.sources, nanos);
    List<Copy> copies = writes.copiesIn(write.sources, nanos);
    if (write.addedRows) {
      deletions.values().removeIf(it -> it.affects(entry.place) && copies.stream()
          .anyMatch(copy -> copy.nanos < it.nanos && it.isPartOf(copy.original)));
      refill(write, entry.isRewrite, origins, nanos);
      // A used key promises the rows of its first run, whatever has happened to its source.
      entry.origins = write.isRerun ? Origins.NONE : origins;
    }
    writes.add(entry.place, origins, copies, write.startMillis);
    return entry;
  }

  private WriteLog.Entry entryOf(Write write) {
    WriteLog.Entry entry = new WriteLog.Entry(Place.of(write.destination));
    List<Copy> copies = writes.copiesIn(write.sources, System.nanoTime());
    entry.isRewrite = write.sources.readsOnly(entry.place)
        || copies.stream().anyMatch(copy -> copy.original.overlaps(entry.place));
    entry.isRerun = write.isRerun;
    entry.hasRows = write.addedRows;
    entry.startMillis = write.startMillis;
    return entry;
  }

  /** Notes in the deletions of a write's destination what the write may have brought back. */
  private void refill(Write write, boolean isRewrite, Origins origins, long nanos) {
    List<Deletion> refilled = affecting(write.destination).collect(Collectors.toList());
    Map<Place, Long> firstReads = new HashMap<>();
    Map<Place, Long> lastReads = new HashMap<>();
    for (Deletion it : refilled) {
      if (it.writer == null) {
        it.writer = new WeakReference<>(write.session);
        it.writersKey = write.key;
      }
      if (write.isRerun && write.createsTable) {
        it.creator = new WeakReference<>(write.session);
      }
      boolean wasRead = firstReads.computeIfAbsent(it.table, reads::firstKeptNanos) < it.nanos;
      long copiedNanos = !wasRead ? Origins.NEVER
          : write.sources.hasUnknown ? nanos
          : lastReads.computeIfAbsent(it.table, origins::readNanos);
      if (copiedNanos != Origins.NEVER) {
        it.writersKey = null;
        it.doubtNanos = Math.max(it.doubtNanos, copiedNanos);
      }
      if (!write.isRerun) {
        long constantsNanos = wasRead ? origins.constantsNanos : Origins.NEVER;
        it.doubtNanos = Math.max(it.doubtNanos, Math.max(origins.unknownNanos, constantsNanos));
        it.hasUnkeyedWrite |= !isRewrite;
      }
    }
  }

  /**
   * Returns what a keyed write reports to the daemon.
   *
   * @param mayPublishAgain false to leave out the deletions that could free the key
   */
  public synchronized DeletionReport before(
      Path destination, Object session, String key, boolean mayPublishAgain) {
    long used = uses.getOrDefault(Place.of(destination) + "\n" + key, Origins.NEVER);
    DeletionReport report = new DeletionReport(writes, log, session);
    affecting(destination).filter(Deletion::isDeletingStatement).forEach(report::addStatement);
    affecting(destination).filter(it -> mayPublishAgain && it.leftNoFiles() && it.nanos > used)
        .forEach(it -> report.add(
            it, it.mayBeReloadedByOtherThan(session) ? System.nanoTime() : it.doubtNanos));
    return report;
  }

  /**
   * Whether a write fills what the application has deleted, alone or with earlier writes that had
   * the same key.
   */
  public synchronized boolean isRefill(
      Path destination, Object session, String key, boolean isAppend) {
    return affecting(destination).filter(it -> it.waivesRefusalOf(isAppend)).anyMatch(it ->
        it.writer == null
            || it.writer.get() == session && key != null && key.equals(it.writersKey));
  }

  /** Whether the application has deleted files there, and has written no row there since. */
  public synchronized boolean isEmptied(Path destination) {
    return affecting(destination).anyMatch(it -> it.kind == Kind.DELETED && it.writer == null);
  }

  private Stream<Deletion> affecting(Path destination) {
    Place place = Place.of(destination);
    return deletions.values().stream().filter(it -> it.affects(place));
  }
}

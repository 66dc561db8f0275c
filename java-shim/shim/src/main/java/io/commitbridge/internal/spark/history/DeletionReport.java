package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.proto.v1.DeletingStatements;
import io.commitbridge.proto.v1.OwnDeletion;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The facts about deletions that one keyed write reports to the daemon. Some of them need listings,
 * which matter only if the key is used. Until {@link #examine} has made those listings, the report
 * says that each directory may have its old rows back.
 */
public final class DeletionReport {
  private static final Logger LOG = LoggerFactory.getLogger(DeletionReport.class);
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final WriteHistory writes;
  private final WriteLog log;
  private final Object session;
  /** For each deletion, when its refills last got rows that may have been the deleted ones. */
  private final Map<Deletion, Long> doubtNanos = new LinkedHashMap<>();
  private final Set<String> deletingStatements = new LinkedHashSet<>();
  /** For each deletion, the newest file that its refills have read from other applications. */
  private final Map<Deletion, Long> modifiedMillis = new HashMap<>();
  private boolean isExamined;
  /** Null until the directories have been listed. */
  private Refills refills;

  DeletionReport(WriteHistory writes, WriteLog log, Object session) {
    this.writes = writes;
    this.log = log;
    this.session = session;
  }

  void add(Deletion deletion, long nanosOfDoubt) {
    doubtNanos.put(deletion, nanosOfDoubt);
  }

  void addStatement(Deletion deletion) {
    deletingStatements.add(deletion.directory.toString());
  }

  public DeletingStatements deletingStatements() {
    return DeletingStatements.newBuilder().addAllDirectories(deletingStatements).build();
  }

  /** Returns the ages at this moment, so each try of a call must ask again. */
  public List<OwnDeletion> toMessages() {
    return doubtNanos.keySet().stream().map(this::toMessage).collect(Collectors.toList());
  }

  private OwnDeletion toMessage(Deletion deletion) {
    OwnDeletion.Builder message = OwnDeletion.newBuilder()
        .setDirectory(deletion.directory.toString()).setAgeMillis(ageOf(deletion.nanos))
        .setByOtherSession(deletion.isByOtherSessionThan(session));
    if (refills == null) {
      return message.setRefillAgeMillis(0).build();
    }
    message.setHasOtherFiles(deletion.hadOtherFiles || refills.hasOtherFiles(deletion))
        .setHasUnkeyedRefill(refills.hasUnkeyedRows(deletion));
    long millis = modifiedMillis.getOrDefault(deletion, 0L);
    // A daemon of 0.2.0 does not know has_other_files, but an age of 0 makes it refuse too.
    if (millis == UNKNOWN || message.getHasOtherFiles()) {
      return message.setRefillAgeMillis(0).build();
    }
    if (doubtNanos.get(deletion) != Origins.NEVER) {
      message.setRefillAgeMillis(ageOf(doubtNanos.get(deletion)));
    }
    return message.setRefillModifiedMillis(millis).build();
  }

  /**
   * Whether the destination was emptied as a whole, and its latest write had a used key. The
   * next key is then probably used too, so the daemon would need the listings anyway.
   */
  public boolean continuesRerun(Path destination) {
    Place place = Place.of(destination);
    return doubtNanos.keySet().stream().anyMatch(it -> place.isWithin(it.place))
        && log.all().stream().filter(write -> write.place.equals(place))
            .reduce((earlier, later) -> later).filter(write -> write.isRerun).isPresent();
  }

  /**
   * Lists the emptied directories and the sources of their refills.
   *
   * @return false if the report has not changed
   */
  public boolean examine(Configuration conf) {
    if (isExamined || doubtNanos.isEmpty()) {
      return false;
    }
    isExamined = true;
    try {
      refills = new Refills(doubtNanos.keySet(), log, conf);
    } catch (IOException e) {
      LOG.warn("A used idempotency key is in doubt, because the driver could not list a directory"
          + " that this application has emptied: {}", e.toString());
      return false;
    }
    dateSources(conf);
    return true;
  }

  private void dateSources(Configuration conf) {
    Map<Path, Long> foreignDates = new HashMap<>();
    Map<Path, Long> mixedDates = new HashMap<>();
    for (WriteLog.Entry write : log.all()) {
      List<Deletion> refilled = new ArrayList<>(doubtNanos.keySet());
      refilled.removeIf(deletion -> !write.follows(deletion));
      Origins origins = write.origins;
      if (origins == null) {
        refilled.forEach(deletion -> modifiedMillis.put(deletion, UNKNOWN));
        continue;
      }
      for (Path root : origins.roots.keySet()) {
        Place place = Place.of(root);
        boolean isForeign = origins.foreignRoots.contains(root);
        for (Deletion deletion : refilled) {
          // The history has already followed the table's own rows.
          if (!place.isWithin(deletion.table)) {
            long millis = (isForeign ? foreignDates : mixedDates)
                .computeIfAbsent(root, it -> date(it, !isForeign, conf));
            modifiedMillis.merge(deletion, millis, Math::max);
          }
        }
      }
    }
  }

  /** Returns the date of the newest file that another application has put into a source. */
  private long date(Path root, boolean wasWritten, Configuration conf) {
    Predicate<FileStatus> isOwn = wasWritten ? writes.ownFiles(root) : file -> false;
    long newest = 0;
    try {
      RemoteIterator<? extends FileStatus> files = root.getFileSystem(conf).listFiles(root, true);
      while (files.hasNext()) {
        FileStatus file = files.next();
        newest = isOwn.test(file) ? newest : Math.max(newest, file.getModificationTime());
      }
    } catch (FileNotFoundException e) {
      LOG.debug("The source {} is gone: {}", root, e.toString());
    } catch (IOException e) {
      LOG.warn("The source {} counts as new, because it cannot be listed: {}", root, e.toString());
      return UNKNOWN;
    }
    // Another application's files that are gone may have been a temporary copy.
    return newest == 0 && !wasWritten ? UNKNOWN : newest;
  }

  private static long ageOf(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }
}

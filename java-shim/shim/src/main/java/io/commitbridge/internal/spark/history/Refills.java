package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.DeletionHistory.Write;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the directories that an application has emptied, and finds who has filled them again. */
public final class Refills {
  /** For more partitions than this, one listing of their table is usually faster. */
  private static final int MAX_LISTINGS = 16;
  private static final Logger LOG = LoggerFactory.getLogger(Refills.class);

  private final Set<Deletion> withOtherFiles = new HashSet<>();
  private final Set<Deletion> withUnkeyedRows = new HashSet<>();

  /** Lists the directories now. */
  Refills(Collection<Deletion> deletions, WriteLog log, Configuration conf) throws IOException {
    Map<Place, List<Deletion>> byPlace =
        deletions.stream().collect(Collectors.groupingBy(it -> it.place));
    Set<Path> roots = deletions.stream()
        .map(it -> byPlace.size() > MAX_LISTINGS && it.place.isWithin(it.table)
            ? it.tableDirectory : it.directory)
        .collect(Collectors.toSet());
    for (Path root : roots) {
      RemoteIterator<? extends FileStatus> files;
      try {
        files = root.getFileSystem(conf).listFiles(root, true);
      } catch (FileNotFoundException e) {
        continue;
      }
      while (files.hasNext()) {
        add(files.next(), byPlace, log);
      }
    }
  }

  /** Notes the emptied directories from which a write may copy files of other applications. */
  public static void checkRewrite(DeletionHistory history, Write write, Configuration conf) {
    List<Deletion> rewritten = history.rewrittenBy(write);
    try {
      Refills refills = new Refills(rewritten, history.log, conf);
      rewritten.removeIf(deletion -> !refills.hasOtherFiles(deletion));
    } catch (IOException e) {
      LOG.debug("The input of the write to {} is unknown: {}", write.destination, e.toString());
    }
    rewritten.forEach(history::foundOtherFiles);
  }

  private void add(FileStatus file, Map<Place, List<Deletion>> byPlace, WriteLog log) {
    Place place = Place.of(file.getPath());
    for (Place above = place; above != null; above = above.parent()) {
      for (Deletion deletion : byPlace.getOrDefault(above, Collections.emptyList())) {
        if (file.getLen() > 0 && !place.isHiddenIn(above)) {
          add(deletion, log.writerOf(file, deletion));
        }
      }
    }
  }

  private void add(Deletion deletion, WriteLog.Entry writer) {
    if (writer == null) {
      withOtherFiles.add(deletion);
    } else if (writer.hasRows && !writer.isRerun
        // A rewrite only passes on the rows of the writes before it.
        && (!writer.isRewrite || deletion.hasUnkeyedWrite)) {
      withUnkeyedRows.add(deletion);
    }
  }

  /** Whether a directory has a data file that the application has not written there since. */
  boolean hasOtherFiles(Deletion deletion) {
    return withOtherFiles.contains(deletion);
  }

  /** Whether a directory has rows from a write without a used key. */
  boolean hasUnkeyedRows(Deletion deletion) {
    return withUnkeyedRows.contains(deletion);
  }
}

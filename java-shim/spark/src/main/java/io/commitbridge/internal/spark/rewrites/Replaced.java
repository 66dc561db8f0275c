package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.store.Stores;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;

/**
 * The directories that a commit replaces, and what they hold now. It lists each directory and each
 * table's partitions at most once, and only when asked.
 */
final class Replaced {
  final Place destination;
  final Places places;
  private final SparkSession session;
  private final Configuration conf;
  private final Map<Path, List<FileStatus>> listed = new HashMap<>();
  private final Map<String, CatalogPartitions> partitions = new HashMap<>();

  Replaced(Place destination, Collection<Path> paths, SparkSession session, Configuration conf) {
    this.destination = destination;
    this.session = session;
    this.conf = conf;
    places = new Places(paths);
  }

  /** Returns other directories of the destination, or the same ones to be listed again. */
  Replaced with(Collection<Path> paths) {
    return new Replaced(destination, paths, session, conf);
  }

  /** Returns the committed files with rows, in the replaced directories that hold these places. */
  DirectoryReads filesAround(Collection<Place> wanted) throws IOException {
    Set<Path> directories = directoriesAround(wanted);
    List<Path> missing =
        directories.stream().filter(it -> !listed.containsKey(it)).collect(Collectors.toList());
    if (!missing.isEmpty()) {
      // The listing may leave out an empty directory. The commit still finds any file there.
      missing.forEach(directory -> listed.put(directory, Collections.emptyList()));
      listed.putAll(new Stores(conf, Progress.NONE).listCommittedFiles(missing));
    }
    return DirectoryReads.of(directories.stream().flatMap(it -> listed.get(it).stream())
        .filter(DirectoryReads::mayHaveRows));
  }

  /** Spark follows a link on a disk, but the daemon takes it for a file, which seems changed. */
  void refuseLinksAround(Collection<Place> wanted) {
    if (destination.hasScheme("file")) {
      directoriesAround(wanted).forEach(it -> refuseLinks(new File(it.toUri().getPath())));
    }
  }

  private static void refuseLinks(File file) {
    boolean isLink = Files.isSymbolicLink(file.toPath());
    if (isLink && !DataFiles.isHidden(file.getName())) {
      throw new UnsupportedOperationException(file + " is a symbolic link");
    }
    // A new partition has no directory yet, and another job may delete one during the search.
    File[] children = isLink || file.getName().startsWith(".") ? null : file.listFiles();
    if (children != null) {
      Arrays.stream(children).forEach(Replaced::refuseLinks);
    }
  }

  private Set<Path> directoriesAround(Collection<Place> wanted) {
    return wanted.stream().map(places::holderOf).map(places::pathOf).collect(Collectors.toSet());
  }

  CatalogPartitions partitionsOf(CatalogTable table) {
    return partitions.computeIfAbsent(table.qualifiedName() + table.location(),
        any -> new CatalogPartitions(session, table));
  }
}

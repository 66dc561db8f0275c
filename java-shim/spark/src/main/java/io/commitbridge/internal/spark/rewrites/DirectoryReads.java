package io.commitbridge.internal.spark.rewrites;

import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_NAMED_FILES;
import static io.commitbridge.proto.v1.ReadExtent.READ_EXTENT_TREE;

import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.proto.v1.ReadDirectory;
import io.commitbridge.proto.v1.ReadExtent;
import io.commitbridge.proto.v1.ReadFile;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.apache.hadoop.fs.EtagSource;
import org.apache.hadoop.fs.FileStatus;

/** What one scan has read, by the {@link Place} of each directory. */
final class DirectoryReads {
  private final Map<Place, ReadExtent> extents = new HashMap<>();
  private final Map<Place, Map<String, FileStatus>> files = new HashMap<>();

  static DirectoryReads of(Stream<FileStatus> files) {
    DirectoryReads reads = new DirectoryReads();
    files.forEach(file -> reads.add(Place.around(file), file));
    return reads;
  }

  void setExtent(Place place, ReadExtent extent) {
    extents.put(place, extent);
  }

  /** Widens the extents to those of another scan. */
  void addExtents(DirectoryReads other) {
    other.extents.forEach((place, extent) ->
        extents.merge(place, extent, BinaryOperator.maxBy(Comparator.naturalOrder())));
  }

  /** Returns the extent that the daemon would assume for a directory. */
  ReadExtent extentOf(Place place) {
    Place nearest = place.nearestIn(extents.keySet());
    boolean applies = nearest != null && (nearest.equals(place)
        || extents.get(nearest) == READ_EXTENT_TREE && !place.isHiddenIn(nearest));
    return applies ? extents.get(nearest) : READ_EXTENT_NAMED_FILES;
  }

  /** Whether a file that the scan lacks would count as new there. */
  boolean covers(Place place) {
    return extentOf(place) != READ_EXTENT_NAMED_FILES;
  }

  /** Names a file, in place of any other version of it. */
  void add(Place place, FileStatus file) {
    files.computeIfAbsent(place, any -> new HashMap<>()).put(file.getPath().getName(), file);
  }

  /** Returns the files of a directory by their names. Removing one takes it out of the read. */
  Map<String, FileStatus> filesIn(Place place) {
    return files.getOrDefault(place, Collections.emptyMap());
  }

  Stream<FileStatus> files() {
    return files.values().stream().flatMap(byName -> byName.values().stream());
  }

  Set<Place> withFiles() {
    return files.keySet();
  }

  /** Returns the directories that have files or an extent of their own. */
  Set<Place> places() {
    Set<Place> all = new TreeSet<>(extents.keySet());
    all.addAll(files.keySet());
    return all;
  }

  /** Merges the scans of a query. A compaction has missed each file that none of them has read. */
  static List<ReadDirectory> merge(
      List<DirectoryReads> scans, Place destination, Places replaced, boolean isCompaction) {
    Set<Place> places = new TreeSet<>(isCompaction ? replaced.all() : Collections.emptySet());
    scans.forEach(scan -> places.addAll(scan.places()));
    List<ReadDirectory> directories = new ArrayList<>();
    for (Place place : places) {
      ReadDirectory.Builder directory = ReadDirectory.newBuilder();
      Place base = destination;
      if (!place.isWithin(destination)) {
        base = replaced.holderOf(place);
        directory.setBase(replaced.pathOf(base).toString());
      }
      directories.add(directory.setPath(place.below(base))
          .setExtent(isCompaction ? READ_EXTENT_TREE : scans.stream().map(it -> it.extentOf(place))
              .max(Comparator.naturalOrder()).get())
          .addAllFiles(mergeFiles(scans, place)).build());
    }
    return directories;
  }

  /**
   * Two scans may have listed a directory at different times. A scan that lacks a file has in
   * effect read it as empty. The daemon then gets two sizes, and counts the file as changed.
   */
  private static Set<ReadFile> mergeFiles(List<DirectoryReads> scans, Place place) {
    Set<ReadFile> all = new LinkedHashSet<>();
    scans.forEach(scan -> scan.filesIn(place).forEach((name, file) -> all.add(ReadFile.newBuilder()
        .setName(name).setSizeBytes(file.getLen()).setEtag(etagOf(file)).build())));
    for (DirectoryReads scan : scans) {
      if (scans.size() > 1 && scan.covers(place)) {
        Map<String, FileStatus> known = scan.filesIn(place);
        new ArrayList<>(all).stream().filter(file -> !known.containsKey(file.getName()))
            .forEach(file -> all.add(ReadFile.newBuilder().setName(file.getName()).build()));
      }
    }
    return all;
  }

  /** False for empty and hidden files, and for unfinished copies. No scan reads those. */
  static boolean mayHaveRows(FileStatus file) {
    return file.getLen() > 0 && DataFiles.isData(file.getPath().getName());
  }

  /** Other connectors may report another value than the daemon, such as Google's generation. */
  static String etagOf(FileStatus file) {
    String etag = file.getClass().getName().startsWith("org.apache.hadoop.fs.s3a.")
        && file instanceof EtagSource ? ((EtagSource) file).getEtag() : null;
    return etag == null ? "" : etag;
  }
}

package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.engine.DataFiles;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import scala.Option;
import scala.Tuple2;
import scala.collection.Iterator;

/** The files that Spark has in an index, for comparison with the daemon's. */
final class SparkListing {
  /** Every refresh of the index replaces this object. */
  final scala.collection.mutable.LinkedHashMap<Path, FileStatus> files;
  private final scala.collection.immutable.Map<Path, FileStatus[]> children;
  /** The data files below each root that has any file. */
  private final Map<Path, List<FileStatus>> data = new HashMap<>();
  /** The files in directories that are no data for the daemon, but that this Spark reads. */
  private final Map<Path, List<FileStatus>> others = new HashMap<>();

  SparkListing(ScanSource source) {
    files = source.files();
    Set<Path> roots = new HashSet<>(source.roots);
    children = source.filesByDirectory();
    Map<String, Path> parents = new HashMap<>();
    int topDepth = source.roots.stream().mapToInt(Path::depth).min().orElse(0);
    for (Iterator<Tuple2<Path, FileStatus[]>> it = children.iterator(); it.hasNext(); ) {
      Tuple2<Path, FileStatus[]> entry = it.next();
      List<FileStatus> own = dataFilesOf(entry._2());
      Path directory = entry._1();
      boolean isData = true;
      for (int depth = directory.depth(); ; depth--) {
        if (roots.contains(directory)) {
          List<FileStatus> ofRoot = data.computeIfAbsent(directory, any -> new ArrayList<>());
          (isData ? ofRoot : others.computeIfAbsent(directory, any -> new ArrayList<>()))
              .addAll(own);
        }
        if (depth <= topDepth) {
          break;
        }
        isData &= DataFiles.isData(directory.getName());
        directory = parentOf(directory, parents);
      }
    }
  }

  /** Path.getParent is slow, and the partitions of a table have few parents. */
  private static Path parentOf(Path directory, Map<String, Path> known) {
    String uri = directory.toUri().toString();
    return known.computeIfAbsent(
        uri.substring(0, uri.lastIndexOf('/')), any -> directory.getParent());
  }

  /** False for the matches of a glob that Spark leaves out of its index, such as _SUCCESS. */
  boolean reads(Path root) {
    return root.isRoot() || DataFiles.isData(root.getName()) || data.containsKey(root);
  }

  /** Spark lists Parquet's summary files too, but reads no rows from them. */
  List<FileStatus> dataFilesIn(Path directory) {
    return dataFilesOf(children.get(directory).<FileStatus[]>getOrElse(() -> new FileStatus[0]));
  }

  private static List<FileStatus> dataFilesOf(FileStatus[] all) {
    List<FileStatus> found = new ArrayList<>(Arrays.asList(all));
    found.removeIf(file -> !DataFiles.isData(file.getPath().getName()));
    return found;
  }

  /** Returns the data files below a root, or the root itself if it is one. */
  List<FileStatus> dataFiles(Path root) {
    return files.contains(root) && DataFiles.isData(root.getName())
        ? Arrays.asList(files.apply(root)) : data.getOrDefault(root, Collections.emptyList());
  }

  List<FileStatus> otherFiles(Path root) {
    return others.getOrDefault(root, Collections.emptyList());
  }

  /** Whether the daemon has listed exactly some of Spark's files. */
  boolean isEqual(List<FileStatus> own, List<FileStatus> listed) {
    return own.size() == listed.size() && listed.stream().allMatch(it -> equalTo(it).isPresent());
  }

  /** Puts Spark's objects in the place of equal ones, so that the driver holds each file once. */
  void deduplicate(List<FileStatus> listed) {
    listed.replaceAll(file -> equalTo(file).orElse(file));
  }

  /** Compares whole seconds, because a connector may drop the fraction. */
  private Optional<FileStatus> equalTo(FileStatus file) {
    Option<FileStatus> found = files.get(file.getPath());
    return found.isDefined() && found.get().getLen() == file.getLen()
        && found.get().getModificationTime() / 1000 == file.getModificationTime() / 1000
        ? Optional.of(found.get()) : Optional.empty();
  }
}

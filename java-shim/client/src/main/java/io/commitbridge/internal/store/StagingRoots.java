package io.commitbridge.internal.store;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.StagingRoot;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** Finds the job state of a directory without asking a daemon. */
final class StagingRoots {
  private static final int MAX_SEARCHES = 32;
  /** What each group of daemons has last said about its roots. It holds for all their callers. */
  private static final Map<List<String>, Map<Place, Path>> NAMED = new ConcurrentHashMap<>();

  private final Map<Place, Path> named;
  private final Map<Path, Boolean> existing = new HashMap<>();
  private final Configuration conf;

  StagingRoots(Settings settings, Configuration conf) {
    named = NAMED.computeIfAbsent(settings.endpoints, any -> new ConcurrentHashMap<>());
    this.conf = conf;
  }

  void remember(List<StagingRoot> roots) {
    roots.forEach(it -> named.put(Place.of(new Path(it.getRoot() + "/")), new Path(it.getUri())));
  }

  /**
   * Returns the directories of each staging root.
   *
   * @throws FileNotFoundException if none of them has one
   */
  Map<Path, List<Path>> group(List<Path> directories) throws IOException {
    Map<Path, List<Path>> groups = new HashMap<>();
    for (Path directory : directories) {
      for (Path staging : of(directory)) {
        groups.computeIfAbsent(staging, any -> new ArrayList<>()).add(directory);
      }
    }
    if (groups.isEmpty()) {
      throw new FileNotFoundException(
          "no directory above " + directories.get(0) + " has a staging root");
    }
    return groups;
  }

  /** Returns the staging root that a daemon has named, or else the nearest. */
  private List<Path> of(Path directory) throws IOException {
    Place root = Place.of(directory).nearestIn(named.keySet());
    if (root != null) {
      // The daemon has its own spelling of a bucket, for which Hadoop may have no connector.
      URI staging = named.get(root).toUri();
      URI own = directory.toUri();
      Path beside = new Path(own.getScheme(), own.getAuthority(), staging.getPath());
      boolean isS3 = root.hasScheme("s3") && staging.getScheme().equals("s3");
      return Arrays.asList(Place.of(beside).equals(Place.of(named.get(root))) ? beside : new Path(
          isS3 ? own.getScheme() : staging.getScheme(), staging.getAuthority(), staging.getPath()));
    }
    FileSystem fs = directory.getFileSystem(conf);
    for (Path above = directory; above != null; above = above.getParent()) {
      Path staging = new Path(above, ".commitbridge/jobs");
      // A scan may have thousands of directories. The later ones use what was found so far.
      if (!existing.containsKey(staging) && existing.size() < MAX_SEARCHES
          && !above.getName().contains("=")) {
        existing.put(staging, fs.exists(staging));
      }
      if (existing.getOrDefault(staging, false)) {
        return Arrays.asList(staging);
      }
    }
    List<Path> ofUser = new ArrayList<>();
    if (Place.of(directory).hasScheme("file")) {
      String state = System.getenv().getOrDefault(
          "XDG_STATE_HOME", System.getProperty("user.home") + "/.local/state");
      for (FileStatus each : JobState.children(fs, new Path(state, "commitbridge"))) {
        ofUser.add(each.getPath());
      }
    }
    return ofUser;
  }
}

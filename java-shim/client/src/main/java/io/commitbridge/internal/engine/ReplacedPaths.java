package io.commitbridge.internal.engine;

import com.google.common.collect.MapMaker;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** The directories that a static overwrite replaces in its commit. */
public final class ReplacedPaths {
  /** The write option that makes a commit protocol replace the destination, even in an append. */
  public static final String DESTINATION = "commitbridge.internal.replaces-destination";
  private static final int MAX_PATHS = 1_000;

  private final List<Path> outermost = new ArrayList<>();

  public ReplacedPaths(Collection<Path> paths) {
    Set<Path> all = new LinkedHashSet<>(paths);
    for (Path path : all) {
      Path above = path.getParent();
      while (above != null && !all.contains(above)) {
        above = above.getParent();
      }
      if (above == null) {
        outermost.add(path);
      }
    }
  }

  /** Takes the deletions that Spark has asked for under the committer classes. */
  public static ReplacedPaths noted(Configuration conf) {
    return new ReplacedPaths(Notes.of(conf).close());
  }

  public boolean isEmpty() {
    return outermost.isEmpty();
  }

  /** Refuses a job that cannot replace the directories. */
  public void check(Configuration conf) throws CommitbridgeException {
    if (outermost.size() > MAX_PATHS) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The job overwrites "
          + outermost.size() + " directories, most of them partitions with a custom location. The"
          + " limit for one job is " + MAX_PATHS + ". Overwrite fewer partitions at once, or set"
          + " spark.sql.sources.partitionOverwriteMode=dynamic");
    }
    for (Path path : outermost) {
      Destination.requireBridged(path, conf);
    }
  }

  public void apply(JobOptions.Builder options) {
    options.setConflictMode(ConflictMode.CONFLICT_MODE_REPLACE)
        .setConflictScope(ConflictScope.CONFLICT_SCOPE_PATHS)
        .setReplaceHidden(true)
        .setAllowOtherLocations(true);
    outermost.forEach(path -> options.addConflictPaths(path.toString()));
  }

  /**
   * Collects one write's deletions on the driver. The configuration has only their ID, because
   * Spark 4.3 copies it for the committer before it deletes.
   */
  public static final class Notes {
    private static final String ID = "commitbridge.internal.deletions";
    private static final Map<String, Notes> BY_ID = new MapMaker().weakValues().makeMap();

    private final String id = UUID.randomUUID().toString();
    private final List<Path> paths = new ArrayList<>();
    private final List<Path> elsewhere = new ArrayList<>();
    private boolean isClosed;

    /** Returns empty notes for a write that has none. */
    public static Notes of(Configuration conf) {
      return BY_ID.getOrDefault(conf.get(ID, ""), new Notes());
    }

    public void attachTo(Configuration conf) {
      BY_ID.put(id, this);
      conf.set(ID, id);
    }

    public synchronized void add(Path directory, Path destination) throws IOException {
      if (isClosed) {
        throw new IOException("The overwrite cannot replace " + directory + ", because this"
            + " version of Spark deletes after setupJob. Set " + ConfKeys.SPARK_SAVE_MODES
            + "=false");
      }
      (Place.of(directory).overlaps(Place.of(destination)) ? paths : elsewhere).add(directory);
    }

    /**
     * Deletes the partitions outside the destination, which may be outside the daemon's roots too.
     * Call it after the commit. Spark then moves their new files there.
     */
    public synchronized void deleteElsewhere(Configuration conf) throws IOException {
      for (Path directory : elsewhere) {
        FileSystem fs = directory.getFileSystem(conf);
        if (!fs.delete(directory, true) && fs.exists(directory)) {
          throw new IOException("The overwrite could not delete " + directory
              + ". Check the permissions of that directory");
        }
      }
      elsewhere.clear();
    }

    private synchronized List<Path> close() {
      isClosed = true;
      return paths;
    }
  }
}

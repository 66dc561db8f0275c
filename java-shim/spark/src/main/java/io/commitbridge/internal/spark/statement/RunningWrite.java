package io.commitbridge.internal.spark.statement;

import io.commitbridge.internal.committer.JobBinding;
import io.commitbridge.internal.settings.ObjectOptions;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** What the driver learns about one write, from its setup to its commit. */
public final class RunningWrite {
  public final long startMillis = System.currentTimeMillis();
  /** The ID that Spark puts in the names of the files. A committer class does not know it. */
  public final String id;
  /** Whether it is an overwrite that may be the first write of a new table. */
  public boolean mayCreateTable;
  public boolean addedRows = true;
  /** The directories that it replaces even if they get no rows, relative to its destination. */
  public List<String> namedPartitions = Collections.emptyList();
  /** The catalog's partitions in those directories. */
  public List<String> namedInCatalog = Collections.emptyList();
  public Listener listener = (destination, directories, nanos, conf) -> {};

  /** Learns of an overwrite at once, because the catalog's update may still fail after it. */
  public interface Listener {
    /** Takes a time just before the commit that has replaced the directories. */
    void overwritten(Path destination, Set<Path> directories, long nanos, Configuration conf);
  }

  /** The binding of a commit protocol, which takes the write through the committer. */
  public interface Binding extends JobBinding {
    RunningWrite write();

    @Override
    default boolean isToldOfCommits() {
      return true;
    }
  }

  public RunningWrite(String id) {
    this.id = id;
  }

  /** Returns null if the names of the files have no ID that the driver knows. */
  public String idInNames(Configuration conf) {
    return ObjectOptions.fileName(conf).isEmpty() ? id : null;
  }
}

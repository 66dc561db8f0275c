package io.commitbridge.internal.committer;

import com.google.common.collect.Streams;
import io.commitbridge.internal.engine.GuardedAppend;
import java.io.IOException;
import java.util.Optional;
import java.util.ServiceLoader;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/**
 * What an engine with tables and sessions adds to the committer. See
 * docs/design/spark.md#keeping-spark-out-of-the-committer.
 */
public interface QueryEngine {
  /** A service, because no code could register it if an application names only the committer. */
  Optional<QueryEngine> INSTALLED = Streams.stream(
      ServiceLoader.load(QueryEngine.class, QueryEngine.class.getClassLoader())).findFirst();

  /** Starts to watch for writes that bypass the committer. It must not block. */
  void watchWrites();

  /**
   * Adjusts a write's configuration to its table and to what the application has deleted there.
   *
   * @param destination null if the job has none
   */
  void adjust(Path destination, Configuration conf) throws IOException;

  /** Whether the statement that this thread runs may call the catalog after its commit. */
  boolean mayUpdateCatalog();

  /** Whether this thread sets up a DataFrame or SQL write. */
  boolean runsSqlWrite(Configuration conf);

  /** Returns the guard of that write, or null if it needs none. */
  GuardedAppend guardOfSqlWrite(Path destination, Configuration conf);

  /** Whether that write's save mode needs a new directory. It notes if the mode is ignore. */
  boolean sqlWriteNeedsNewDirectory(Path destination, Configuration conf);

  /** Whether this thread sets up an RDD write whose output format has checked its directory. */
  boolean runsCheckedRddWrite(Configuration conf);

  /** Checks a write before SetupJob, on the thread of that write. */
  Rerun prepare(Path destination, Configuration conf, JobBinding binding) throws IOException;
}

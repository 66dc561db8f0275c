package io.commitbridge.internal.spark.modes;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.internals.SparkRule;
import io.commitbridge.internal.spark.setup.SparkSettings;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.execution.datasources.parquet.ParquetFileFormat;

/**
 * Leaves an overwrite's deletions to the commit if the application uses the committer classes.
 * Spark's own commit protocols delete the old data before they create a committer.
 */
public final class CommitterOverwrites {
  private static final String PROTOCOL = "spark.sql.sources.commitProtocolClass";
  /** Another protocol may choose a committer of its own, and nothing would delete the old data. */
  private static final List<String> KNOWN_PROTOCOLS = Arrays.asList(
      "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol",
      "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol");

  private CommitterOverwrites() {}

  /** Whether one of the committer classes commits a write of this kind. */
  public static boolean isCommitted(
      SparkSession session, Configuration conf, Path path, boolean isParquet) {
    String protocol = Catalogs.state(session).conf().fileCommitProtocolClass();
    SparkSettings settings = new SparkSettings(key ->
        key.equals(PROTOCOL) ? protocol : conf.get(key.replaceFirst("^spark\\.hadoop\\.", ""), ""));
    return KNOWN_PROTOCOLS.contains(protocol) && !conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty()
        && Destination.isBridged(path, conf)
        && settings.problem(isParquet, Destination.scheme(path, conf)) == null;
  }

  public static LogicalPlan keepOldData(SparkSession session, LogicalPlan overwrite) {
    InsertIntoHadoopFsRelationCommand write = (InsertIntoHadoopFsRelationCommand) overwrite;
    Path path = write.outputPath();
    Configuration conf = Catalogs.state(session).newHadoopConfWithOptions(write.options());
    // A custom format may choose a committer of its own too.
    boolean applies = !(path instanceof KeptPath)
        && write.fileFormat().getClass().getName().startsWith("org.apache.spark.sql.")
        && isCommitted(session, conf, path, write.fileFormat() instanceof ParquetFileFormat)
        && SparkRule.COMMITTER_OVERWRITES.obstacle(conf) == null;
    return applies ? SparkMethod.COPY_WITH_PATH.copy(overwrite, new KeptPath(path)) : overwrite;
  }

  /**
   * An output path whose FileSystem only notes deletions. Spark asks for that FileSystem with the
   * configuration that it then copies for the committer.
   */
  private static final class KeptPath extends Path {
    private static final long serialVersionUID = 1L;

    private final transient ReplacedPaths.Notes deletions = new ReplacedPaths.Notes();

    KeptPath(Path path) {
      super(path.toUri());
    }

    @Override
    public FileSystem getFileSystem(Configuration conf) throws IOException {
      deletions.attachTo(conf);
      return new FilterFileSystem(super.getFileSystem(conf)) {
        @Override
        public boolean delete(Path directory, boolean recursive) throws IOException {
          deletions.add(makeQualified(directory), makeQualified(KeptPath.this));
          return true;
        }
      };
    }
  }
}

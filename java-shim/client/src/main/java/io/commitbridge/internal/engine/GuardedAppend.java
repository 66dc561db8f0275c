package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append that must fail where the configured {@link StagingCommitter} would have deleted data or
 * failed. Its keys may be left over, so nothing is deleted because of them. See
 * docs/design/hadoop.md#moving-from-s3as-committers.
 */
public final class GuardedAppend {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedAppend.class);

  /** How the program writes, which decides the advice. */
  public enum Kind { PATH, TABLE, JOB }

  private final Path destination;
  private final StagingCommitter committer;
  private final Kind kind;
  private final boolean coversPartitions;

  private GuardedAppend(
      Path destination, StagingCommitter committer, Kind kind, boolean coversPartitions) {
    this.destination = destination;
    this.committer = committer;
    this.kind = kind;
    this.coversPartitions = coversPartitions;
  }

  /** Returns the guard of an append to a qualified destination, or null if it needs none. */
  public static GuardedAppend of(
      Path destination, Configuration conf, Kind kind, boolean mayHavePartitions) {
    StagingCommitter committer = StagingCommitter.of(destination, conf);
    if (committer == null || conf.get(ConfKeys.CONFLICT_MODE) != null
        || IdempotencyKey.given(conf) != null) {
      return null;
    }
    // Without partitions, the partitioned committer replaces the whole table but never fails.
    boolean mayConflict = committer.replaces()
        || committer.fails() && (mayHavePartitions || !committer.isPartitioned());
    // The daemon refuses a file at the destination's name only for a plain append.
    return !mayConflict || isFile(destination, conf) ? null : new GuardedAppend(
        destination, committer, kind, committer.isPartitioned() && mayHavePartitions);
  }

  private static boolean isFile(Path destination, Configuration conf) {
    try {
      return destination.getFileSystem(conf).getFileStatus(destination).isFile();
    } catch (IOException e) {
      LOG.debug("Found no file at {}: {}", destination, e.toString());
      return false;
    }
  }

  public void apply(JobOptions.Builder options) {
    options.setConflictMode(ConflictMode.CONFLICT_MODE_FAIL).setConflictScope(coversPartitions
        ? ConflictScope.CONFLICT_SCOPE_PARTITIONS : ConflictScope.CONFLICT_SCOPE_DESTINATION);
  }

  /** Returns the error to throw for a commit that has failed with DESTINATION_EXISTS. */
  public IOException explain(IOException error) {
    return new CommitbridgeException("DESTINATION_EXISTS", "The append to " + destination
        + " was refused and has changed nothing, because "
        + (coversPartitions ? "a partition that it writes" : "the directory") + " has data already."
        + " The job sets " + committer + ", under which it would "
        + (committer.replaces() ? "delete that data" : "fail too") + ". " + howToReplace()
        + (coversPartitions
            ? ". Do not set " + ConfKeys.CONFLICT_MODE + "=replace, which replaces the table" : "")
        + ". If the job is meant to append, " + howToAppend(), error);
  }

  private String howToAppend() {
    String key = ConfKeys.CONFLICT_MODE;
    switch (kind) {
      case TABLE:
        return "run SET `" + key + "`=append before this write, and RESET that key after it";
      case PATH:
        return "add .option(\"" + key + "\", \"append\") to this write";
      default:
        return "set " + key + "=append in its Hadoop configuration";
    }
  }

  private String howToReplace() {
    String start = coversPartitions
        ? "To replace the partitions that get new rows, " : "To replace all old data, ";
    String mode = coversPartitions ? "dynamic" : "static";
    switch (kind) {
      case TABLE:
        return start + "set spark.sql.sources.partitionOverwriteMode=" + mode + ", and use INSERT"
            + " OVERWRITE or insertInto with the mode overwrite once the table exists. Unlike"
            + " saveAsTable, both match columns by position, so first call"
            + " df.select(spark.table(NAME).columns)";
      case PATH:
        return start + "write with .mode(\"overwrite\").option(\"partitionOverwriteMode\", \""
            + mode + "\")";
      default:
        return start + (coversPartitions ? "delete them before the job"
            : "set " + ConfKeys.CONFLICT_MODE + "=replace in the job's Hadoop configuration");
    }
  }
}

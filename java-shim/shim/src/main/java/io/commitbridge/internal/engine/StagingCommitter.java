package io.commitbridge.internal.engine;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.IdempotencyKey;
import java.io.IOException;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * S3A's directory or partitioned committer, with a conflict mode under which an append deletes old
 * data or fails. The keys may be left over, so nothing is ever deleted because of them.
 */
public final class StagingCommitter {
  private static final Logger LOG = LoggerFactory.getLogger(StagingCommitter.class);
  private static final String FACTORY = "mapreduce.outputcommitter.factory.";
  private static final String MODE = "committer.staging.conflict-mode";
  private static final String DIRECTORY = "directory";
  private static final String PARTITIONED = "partitioned";
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private final String name;
  private final String mode;

  private StagingCommitter(String name, String mode) {
    this.name = name;
    this.mode = mode;
  }

  /**
   * Returns the committer that S3A would choose for a qualified destination. Returns null if that
   * is no such committer, or if the write has its own conflict mode or an idempotency key.
   */
  public static StagingCommitter of(Path destination, Configuration conf) {
    if (conf.get(ConfKeys.CONFLICT_MODE) != null || IdempotencyKey.given(conf) != null) {
      return null;
    }
    String name = nameOf(destination, conf);
    String mode = setting(MODE, destination, conf).toLowerCase(Locale.ROOT);
    return (name.equals(DIRECTORY) || name.equals(PARTITIONED))
        && (mode.equals("replace") || mode.equals("fail"))
        ? new StagingCommitter(name, mode) : null;
  }

  private static String nameOf(Path destination, Configuration conf) {
    String scheme = String.valueOf(destination.toUri().getScheme());
    String common = conf.getTrimmed(FACTORY + "class", "");
    String factory = common.isEmpty() ? conf.getTrimmed(FACTORY + "scheme." + scheme, "") : common;
    switch (scheme.startsWith("s3") ? factory.substring(factory.lastIndexOf('.') + 1) : "") {
      case "DirectoryStagingCommitterFactory":
        return DIRECTORY;
      case "PartitionedStagingCommitterFactory":
        return PARTITIONED;
      // Commitbridge's factory has taken the place of S3A's in the same key.
      case "BridgeCommitterFactory":
      case "S3ACommitterFactory":
        return setting("committer.name", destination, conf);
      default:
        return "";
    }
  }

  /** Unlike S3A's other settings, those of its committers prefer the job's key to the bucket's. */
  private static String setting(String name, Path destination, Configuration conf) {
    String ofBucket = "fs.s3a.bucket." + destination.toUri().getAuthority() + "." + name;
    return conf.getTrimmed("fs.s3a." + name, conf.getTrimmed(ofBucket, ""));
  }

  /** Warns about an RDD or MapReduce job that appends. Such a job has no save mode that says so. */
  public static void warnIfDirectoryExists(Path destination, Configuration conf) {
    StagingCommitter committer = of(destination, conf);
    try {
      if (committer != null && !WARNED.contains(committer.toString())
          && destination.getFileSystem(conf).exists(destination)) {
        committer.warn(destination, "To replace the old data, delete it before the job");
      }
    } catch (IOException e) {
      LOG.debug("Could not test whether {} exists", destination, e);
    }
  }

  /** Whether the mode applies only to the directories that get new files. */
  public boolean isPartitioned() {
    return name.equals(PARTITIONED);
  }

  /** Whether the mode is {@code replace}, and not {@code fail}. */
  public boolean replaces() {
    return mode.equals("replace");
  }

  /** Says that the mode is ignored, once for each committer and mode in the life of the JVM. */
  public void warn(Path destination, String howToReplace) {
    if (WARNED.add(toString())) {
      LOG.warn("The write to {} appends to any old data, because Commitbridge does not apply {}."
          + " {}. If the job is meant to append, unset that key", destination, this, howToReplace);
    }
  }

  @Override
  public String toString() {
    return "fs.s3a." + MODE + "=" + mode + " of S3A's " + name + " committer";
  }
}

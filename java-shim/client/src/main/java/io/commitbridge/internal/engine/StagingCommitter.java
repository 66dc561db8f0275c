package io.commitbridge.internal.engine;

import java.util.Locale;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** The settings of S3A's directory or partitioned committer that decide about a write's rows. */
public final class StagingCommitter {
  private static final String FACTORY = "mapreduce.outputcommitter.factory.";
  private static final String MODE = "committer.staging.conflict-mode";
  private static final String DIRECTORY = "directory";
  private static final String PARTITIONED = "partitioned";

  private final String name;
  private final String mode;
  private final boolean hasUniqueFilenames;

  private StagingCommitter(String name, Path destination, Configuration conf) {
    this.name = name;
    mode = setting(MODE, destination, conf).toLowerCase(Locale.ROOT);
    hasUniqueFilenames =
        !setting("committer.staging.unique-filenames", destination, conf).equalsIgnoreCase("false");
  }

  /** Returns the committer that S3A would choose for a qualified destination, if it is one. */
  public static StagingCommitter of(Path destination, Configuration conf) {
    String name = nameOf(destination, conf);
    return name.equals(DIRECTORY) || name.equals(PARTITIONED)
        ? new StagingCommitter(name, destination, conf) : null;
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

  /** Whether the mode applies only to the directories that get new files. */
  public boolean isPartitioned() {
    return name.equals(PARTITIONED);
  }

  /** Whether an append deletes old data. */
  public boolean replaces() {
    return mode.equals("replace");
  }

  /** Whether an append fails on old data. */
  public boolean fails() {
    return mode.equals("fail");
  }

  /** Whether the committer adds the job's ID to each file name. */
  public boolean hasUniqueFilenames() {
    return hasUniqueFilenames;
  }

  @Override
  public String toString() {
    return "fs.s3a." + MODE + "=" + mode + " of S3A's " + name + " committer";
  }
}

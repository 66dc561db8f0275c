package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.net.URI;
import java.util.Collection;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** What a destination path means, found without asking its FileSystem, which may not be there. */
public final class Destination {
  private static final String SPARK_STAGING = ".spark-staging-";

  private Destination() {}

  /** The path with scheme and authority, taken from the default file system where it has none. */
  public static Path qualify(Path path, Configuration conf) {
    URI uri = path.toUri();
    if (uri.getScheme() != null) {
      return path;
    }
    URI defaultUri = FileSystem.getDefaultUri(conf);
    String workingDirectory = "file".equals(defaultUri.getScheme())
        ? System.getProperty("user.dir") : "/user/" + System.getProperty("user.name");
    return path.makeQualified(defaultUri, new Path(workingDirectory));
  }

  /** Whether the daemon looks after this path, given as text; false for what is no path. */
  public static boolean isBridged(String path, Configuration conf) {
    try {
      return path != null && isBridged(new Path(path), conf);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Whether the daemon looks after this path. */
  public static boolean isBridged(Path path, Configuration conf) {
    return path != null && isBridgedScheme(path, conf) && !isHivesName(path)
        && !OssHdfs.holds(qualify(path, conf), conf);
  }

  private static boolean isBridgedScheme(Path path, Configuration conf) {
    return isListed(path, conf) && !Mounts.redirect(qualify(path, conf), conf);
  }

  private static boolean isListed(Path path, Configuration conf) {
    String scheme = scheme(path, conf);
    Collection<String> bridged =
        conf.getTrimmedStringCollection(ConfKeys.SCHEMES);
    if (bridged.isEmpty()) {
      bridged = java.util.Arrays.asList(ConfKeys.SCHEMES_DEFAULT.split(","));
    }
    for (String candidate : bridged) {
      if (candidate.equalsIgnoreCase(scheme)) {
        return true;
      }
    }
    return false;
  }

  /** Warns if a write bypasses the daemon only because it names a bucket through a mount table. */
  public static void warnIfMounted(Path path, Configuration conf) {
    Path qualified = qualify(path, conf);
    Path target = isListed(qualified, conf) ? null : Mounts.targetOf(qualified, conf);
    if (target != null && isListed(target, conf)) {
      Mounts.warn(target, qualified);
    }
  }

  /** The scheme of a path, or of the default file system where it has none. */
  public static String scheme(Path path, Configuration conf) {
    return qualify(path, conf).toUri().getScheme();
  }

  /** Refuses a directory of a bridged job that the daemon doesn't look after. */
  public static void requireBridged(Path path, Configuration conf) throws CommitbridgeException {
    OssHdfs.refusePartition(qualify(path, conf), conf);
    if (!isBridged(path, conf)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The partition at " + path
          + " cannot be committed together with its table, because its scheme is not in "
          + ConfKeys.SCHEMES + " or a mount table redirects it. Move the partition to the same kind"
          + " of store as the table");
    }
  }

  /**
   * Whether the daemon would look after this path if Hive didn't move everything from there: in a store
   * that is a copy, and a job of the daemon's would be spent on what nobody reads.
   */
  public static boolean isHiveStaging(Path path, Configuration conf) {
    return isHivesName(path) && isBridged(path.getParent(), conf);
  }

  /** Whether Hive gives such a name to the staging directory of an insert. */
  public static boolean isHivesName(Path path) {
    return path.getName().equals("-ext-10000") && path.getParent().getName().contains("_hive_");
  }

  /**
   * Whether Spark wants dynamic partition overwrite: it then renames from a folder of its own,
   * which the committer or the configuration names.
   */
  public static boolean isSparkStaging(Path path, Configuration conf) {
    return isStagingName(path.getName())
        || isStagingName(lastSegment(conf.get("mapreduce.output.fileoutputformat.outputdir", "")));
  }

  /** Whether Spark gives such a name to the staging directory of a dynamic overwrite. */
  public static boolean isStagingName(String name) {
    return name.startsWith(SPARK_STAGING);
  }

  private static String lastSegment(String path) {
    String trimmed = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    return trimmed.substring(trimmed.lastIndexOf('/') + 1);
  }
}

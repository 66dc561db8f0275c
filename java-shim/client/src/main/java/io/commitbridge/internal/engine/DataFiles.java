package io.commitbridge.internal.engine;

/**
 * The jar's definition of a data file. Some versions of Spark also read below directories such as
 * {@code _metadata_old}. Only Spark's own listing has such files.
 */
public final class DataFiles {
  private DataFiles() {}

  /** Whether Spark and Hive skip a file or a directory of this name. */
  public static boolean isHidden(String name) {
    return name.startsWith(".") || name.startsWith("_") && !name.contains("=");
  }

  /** Whether a path below a table is data. No {@code Path} can name an empty segment. */
  public static boolean isData(String relativePath) {
    for (String name : relativePath.split("/", -1)) {
      // "hadoop fs -put" writes under this suffix until it has finished.
      if (name.isEmpty() || isHidden(name) || name.endsWith("._COPYING_")) {
        return false;
      }
    }
    return true;
  }
}

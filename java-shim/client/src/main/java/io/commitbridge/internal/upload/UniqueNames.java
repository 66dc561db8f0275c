package io.commitbridge.internal.upload;

import io.commitbridge.internal.settings.Settings;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names that no other job gives its files, so that a job which appends replaces nothing:
 * {@code part-00000.gz} becomes {@code part-00000-5f0c2a9d41b7e683.gz}. S3A's staging committers do
 * that too.
 */
final class UniqueNames {
  /** What Spark calls the files of DataFrames: with a UUID of the write. */
  private static final Pattern SPARKS =
      Pattern.compile("part-\\d{5,}-\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  /** A MapFile is a directory in which readers look for these names. */
  private static final Pattern MAP_FILE = Pattern.compile("(.*-\\d{5,})(/(?:data|index|bloom))");
  /**
   * The name, and what must stay at its end: the extension, and before it the number by which Spark
   * knows a bucket ({@code rows_00003.csv}). Hive's comes first ({@code 000003_0}).
   */
  private static final Pattern NAME =
      Pattern.compile("((?:.*/)?(?:\\d+_\\d+|[^/]*?))((?:_\\d+)?(?:\\.[^/]*)?)");

  private UniqueNames() {}

  /**
   * The path that a file gets below its destination.
   *
   * @param relative the one that its writer gave it
   * @param tokens the job's names, the same in all its tasks
   */
  static String of(String relative, List<String> tokens) {
    String name = relative.substring(relative.lastIndexOf('/') + 1);
    // Hidden files have names that somebody looks for.
    if (name.startsWith("_") || name.startsWith(".") || SPARKS.matcher(name).find()) {
      return relative;
    }
    Matcher parts = MAP_FILE.matcher(relative);
    if (!parts.matches()) {
      parts = NAME.matcher(relative);
      if (!parts.matches()) {
        return relative;
      }
    }
    return parts.group(1) + "-" + Settings.shortHash(String.join(",", tokens)) + parts.group(2);
  }
}

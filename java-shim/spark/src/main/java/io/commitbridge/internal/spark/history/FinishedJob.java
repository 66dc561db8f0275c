package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** A job of this driver, with what identifies its files. Create it when its commit has ended. */
public final class FinishedJob {
  public static final long NO_QUERY = -1;
  /** Spark puts the ID of a job in the names of its files. */
  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  public final Place place;
  /** The UUID in the names of its files. If it is null, the files are known by date. */
  public final String id;
  public final boolean replaces;
  public final long startMs;
  public final long endMs = System.currentTimeMillis();
  public final long queryId;
  final WriteAuthor author;

  public FinishedJob(WriteAuthor author, Path destination, String id, boolean replaces,
      long queryId, long startMs) {
    this.author = author;
    place = Place.of(destination);
    this.id = id;
    this.replaces = replaces;
    this.queryId = queryId;
    this.startMs = startMs;
  }

  /** Returns the ID of the job that a file's name shows, or an empty string. */
  public static String idIn(FileStatus file) {
    Matcher id = UUID.matcher(file.getPath().getName());
    return id.find() ? id.group() : "";
  }
}

package io.commitbridge.internal.engine;

import java.net.URI;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/**
 * The identity of a directory. Paths that the daemon treats alike, such as {@code s3://lake/t} and
 * {@code s3a://lake/t/}, have equal places. The daemon's counterpart is {@code StoreUri}.
 */
public final class Place implements Comparable<Place> {
  /** Holds every place. A history that is full records this instead of another directory. */
  public static final Place ANYWHERE = new Place("");
  private static final Pattern OSS_ENDPOINT =
      Pattern.compile("(?i)\\.[a-z0-9.-]+\\.aliyuncs\\.com$");

  /** Ends with a slash, so that it starts the text of each place below this one, and no other. */
  private final String text;

  private Place(String text) {
    this.text = text;
  }

  /** The path must be qualified. */
  public static Place of(Path path) {
    URI uri = path.toUri();
    String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
    String bucket = uri.getAuthority() == null ? "" : "//" + uri.getAuthority();
    String key = uri.getPath().endsWith("/") ? uri.getPath() : uri.getPath() + "/";
    switch (scheme) {
      case "s3a":
      case "s3n":
        return new Place("s3:" + bucket + key);
      case "abfs":
      case "abfss":
      case "wasb":
      case "wasbs":
        String container = bucket.toLowerCase(Locale.ROOT).replace(".blob.", ".dfs.");
        return new Place("abfs:" + container + key);
      case "oss":
        // OSS-HDFS is another file system, although it has the name of a bucket.
        return new Place("oss:" + (bucket.toLowerCase(Locale.ROOT).contains(".oss-dls.") ? bucket
            : OSS_ENDPOINT.matcher(bucket).replaceFirst("")) + key);
      default:
        return new Place(scheme + ":" + (scheme.equals("file") ? "" : bucket) + key);
    }
  }

  /** Returns the place of a file's directory. */
  public static Place around(FileStatus file) {
    return of(file.getPath()).parent();
  }

  /** Returns null at the top. */
  public Place parent() {
    int slash = text.lastIndexOf('/', text.length() - 2);
    return slash < 0 ? null : new Place(text.substring(0, slash + 1));
  }

  public Place child(String name) {
    return new Place(text + name + "/");
  }

  /** Leaves out the scheme, because gs://lake and s3a://lake may be one bucket. */
  public Place withoutScheme() {
    return new Place(text.replaceFirst("^[^/]*:", ""));
  }

  public boolean hasScheme(String scheme) {
    return text.startsWith(scheme + ":");
  }

  /** Whether this place is the directory or is below it. */
  public boolean isWithin(Place directory) {
    return text.startsWith(directory.text);
  }

  public boolean overlaps(Place other) {
    return isWithin(other) || other.isWithin(this);
  }

  /** Whether a listing of a directory above this place skips it, because of a hidden name. */
  public boolean isHiddenIn(Place directory) {
    return Arrays.stream(below(directory).split("/")).anyMatch(DataFiles::isHidden);
  }

  /** Returns the path from a directory that holds this place. It is empty if both are equal. */
  public String below(Place directory) {
    return equals(directory) ? "" : text.substring(directory.text.length(), text.length() - 1);
  }

  /** Returns the nearest of these directories that holds this place, or null. */
  public Place nearestIn(Set<Place> directories) {
    Place above = this;
    while (above != null && !directories.contains(above)) {
      above = above.parent();
    }
    return above;
  }

  @Override
  public int compareTo(Place other) {
    return text.compareTo(other.text);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Place && text.equals(((Place) other).text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  @Override
  public String toString() {
    return below(ANYWHERE);
  }
}

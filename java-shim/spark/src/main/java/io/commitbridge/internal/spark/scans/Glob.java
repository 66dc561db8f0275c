package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Undeclared;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.GlobExpander;
import org.apache.hadoop.fs.GlobPattern;
import org.apache.hadoop.fs.Path;

/** Matches paths as Hadoop's {@code globStatus} does, but without a request. */
final class Glob {
  /** One list for each alternative of a group that spans directories, with a pattern per name. */
  private final List<List<GlobPattern>> alternatives;

  /** The pattern must be qualified. */
  Glob(Path pattern) {
    alternatives = Undeclared.call(() -> GlobExpander.expand(Place.of(pattern).toString())).stream()
        .map(it -> Arrays.stream(it.split("/+")).map(GlobPattern::new).collect(Collectors.toList()))
        .collect(Collectors.toList());
  }

  /** Whether a scan of the glob would read this file, or may read files in this directory. */
  boolean reaches(Place place, boolean isFile) {
    String[] names = place.toString().split("/+");
    Place directory = isFile ? place.parent() : place;
    for (List<GlobPattern> patterns : alternatives) {
      Place match = place;
      for (int depth = names.length; depth > patterns.size(); depth--) {
        match = match.parent();
      }
      if ((!isFile || names.length >= patterns.size())
          && IntStream.range(0, Math.min(names.length, patterns.size()))
              .allMatch(i -> patterns.get(i).matches(names[i]))
          && !(directory.isWithin(match) && directory.isHiddenIn(match))) {
        return true;
      }
    }
    return false;
  }
}

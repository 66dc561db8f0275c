package io.commitbridge.internal.spark.scans;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.Undeclared;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.GlobExpander;
import org.apache.hadoop.fs.GlobPattern;
import org.apache.hadoop.fs.Path;

/** Matches paths as Hadoop's {@code globStatus} does, but without a request. */
public final class Glob {
  public final Path pattern;
  /** One list for each alternative of a group that spans directories, with a pattern per name. */
  private final List<List<GlobPattern>> alternatives;

  /** The pattern must be qualified. */
  public Glob(Path pattern) {
    this.pattern = pattern;
    alternatives = Undeclared.call(() -> GlobExpander.expand(Place.of(pattern).toString())).stream()
        .map(it -> Arrays.stream(it.split("/+")).map(GlobPattern::new).collect(Collectors.toList()))
        .collect(Collectors.toList());
  }

  /** Returns the deepest directory that holds every match. */
  public Path base() {
    Path base = pattern.getParent();
    while (base.toUri().getPath().matches("(?s).*[*?\\[{\\\\].*")) {
      base = base.getParent();
    }
    return base;
  }

  /** Whether a scan of the glob would read this file, or may read files in this directory. */
  public boolean reaches(Place place, boolean isFile) {
    return levelsBelowMatch(place, isFile) >= 0;
  }

  /** Returns the match through which a scan would read a file, which may be the file itself. */
  public Optional<Path> matchOf(Path file) {
    int levels = levelsBelowMatch(Place.of(file), true);
    Path match = file;
    for (int level = 0; level < levels; level++) {
      match = match.getParent();
    }
    return levels < 0 ? Optional.empty() : Optional.of(match);
  }

  private int levelsBelowMatch(Place place, boolean isFile) {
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
        return Math.max(0, names.length - patterns.size());
      }
    }
    return -1;
  }
}

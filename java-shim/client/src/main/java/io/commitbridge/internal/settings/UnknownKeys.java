package io.commitbridge.internal.settings;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds keys that look like ours and that nothing reads: Hadoop takes any. */
public final class UnknownKeys {
  private static final String PREFIX = "commitbridge.";
  private static final Logger LOG = LoggerFactory.getLogger(UnknownKeys.class);

  private UnknownKeys() {}

  /** One line for all of them. */
  public static void warn(Configuration conf) {
    List<String> found = of(conf);
    if (!found.isEmpty()) {
      LOG.warn("Ignoring unknown Commitbridge configuration keys: {}",
          String.join(", ", found));
    }
  }

  /** Refuses a write that would ignore one of its options, which could double or delete rows. */
  public static void refuseNearMisses(Collection<String> options) throws CommitbridgeException {
    for (String option : options) {
      String key = option.toLowerCase(Locale.ROOT);
      // Spark removes this prefix only from the settings of an application.
      String bare = key.replaceFirst("^spark\\.hadoop\\.", "");
      if (!bare.startsWith(PREFIX)) {
        continue;
      }
      String name = bare.substring(PREFIX.length());
      Set<String> known = known();
      // Hadoop's configuration does not ignore case, unlike Spark's options.
      boolean hasEffect = key.equals(ConfKeys.REPLACE_PARTITIONS)
          || option.startsWith(PREFIX) && isKnown(option.substring(PREFIX.length()), known);
      String meant = hasEffect ? null : nearest(name, known);
      if (meant != null) {
        throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The write did not"
            + " start, because its option " + option + " would have no effect. Write " + PREFIX
            + meant + ", or remove the option");
      }
    }
  }

  private static boolean isKnown(String name, Set<String> known) {
    return known.contains(name) || name.startsWith("internal.")
        || (PREFIX + name).startsWith(ConfKeys.OBJECT_METADATA);
  }

  /** Each unknown key, with the known one that it was most likely meant to be. */
  private static List<String> of(Configuration conf) {
    Set<String> known = known();
    List<String> found = new ArrayList<>();
    for (String name : new TreeSet<>(conf.getPropsWithPrefix(PREFIX).keySet())) {
      if (!isKnown(name, known)) {
        String meant = nearest(name, known);
        found.add(PREFIX + name
            + (meant == null ? "" : " (did you mean " + PREFIX + meant + "?)"));
      }
    }
    return found;
  }

  /** Names without the prefix. {@link ConfKeys} has defaults too, which don't begin with it. */
  private static Set<String> known() {
    Set<String> names = new TreeSet<>();
    for (Field field : ConfKeys.class.getFields()) {
      try {
        String value = String.valueOf(field.get(null));
        if (value.startsWith(PREFIX)) {
          names.add(value.substring(PREFIX.length()));
        }
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("Cannot read the constants of ConfKeys", e);
      }
    }
    return names;
  }

  /** As the daemon's hints: null where none is close enough. */
  private static String nearest(String word, Set<String> candidates) {
    String best = null;
    int bestDistance = Math.max(2, word.length() / 3) + 1;
    for (String candidate : candidates) {
      String lower = word.toLowerCase(Locale.ROOT);
      // A missing section, such as "job.", counts as one mistake.
      int distance = Math.min(editDistance(lower, candidate),
          1 + editDistance(lower, candidate.substring(candidate.indexOf('.') + 1)));
      if (distance < bestDistance && !candidate.startsWith("internal.")) {
        best = candidate;
        bestDistance = distance;
      }
    }
    return best;
  }

  private static int editDistance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int substitution = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(substitution, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[b.length()];
  }
}

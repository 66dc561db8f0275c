package io.commitbridge.internal.upload;

import io.commitbridge.internal.upload.WorkPath.Location;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.hadoop.fs.ParentNotDirectoryException;

/**
 * The directories below one attempt's work path, by {@link Location#key()}. They exist only in this
 * JVM's memory, because a commit publishes only files.
 */
final class AttemptDirectories {
  private final TreeSet<String> keys = new TreeSet<>();

  /**
   * Adds a directory and its parents.
   *
   * @param isFile tells whether the attempt has a file with a given key
   */
  synchronized void add(Location directory, Predicate<String> isFile) throws IOException {
    List<String> missing = new ArrayList<>();
    for (Location next = directory; !next.relative.isEmpty(); next = next.parent()) {
      String key = next.key();
      if (keys.contains(key)) {
        break;
      }
      if (isFile.test(key)) {
        throw new ParentNotDirectoryException(
            "Cannot create a directory, because the task has a file there: " + next.finalUri());
      }
      missing.add(key);
    }
    keys.addAll(missing);
  }

  synchronized boolean contains(String key) {
    return keys.contains(key);
  }

  /** Returns the directories at any depth below a directory. */
  synchronized List<String> below(String key) {
    if (key.isEmpty()) {
      List<String> found = new ArrayList<>(keys);
      found.removeAll(descendants(""));
      return found;
    }
    return new ArrayList<>(descendants(key));
  }

  /** Removes a directory and all directories below it. Returns false if there were none. */
  synchronized boolean remove(String key) {
    boolean removed = keys.remove(key);
    for (String descendant : below(key)) {
      removed |= keys.remove(descendant);
    }
    return removed;
  }

  /** The digit 0 follows the slash in Unicode. Keys outside the destination begin with a slash. */
  private SortedSet<String> descendants(String key) {
    return keys.subSet(key + "/", key + "0");
  }
}

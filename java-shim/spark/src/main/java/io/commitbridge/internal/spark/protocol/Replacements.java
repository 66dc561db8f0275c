package io.commitbridge.internal.spark.protocol;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import scala.Tuple2;

/** Finds the directories that one commit replaces. Create it just before that commit. */
final class Replacements {
  private final long nanos = System.nanoTime();
  private final Path destination;
  private final Configuration conf;
  private final Set<Path> directories = new HashSet<>();

  Replacements(String path, Configuration conf) {
    destination = Destination.qualify(new Path(path), conf);
    this.conf = conf;
  }

  /** Adds the directories of a task's files to its message. A dynamic overwrite replaces them. */
  static Object attach(byte[] message, Collection<String> files) {
    return new Tuple2<>(message, files.stream()
        .map(file -> file.substring(0, file.lastIndexOf('/'))).distinct().toArray(String[]::new));
  }

  /** Notes the directories in a message, if it has any, and returns the rest. */
  byte[] detach(Object message) {
    if (message instanceof byte[]) {
      return (byte[]) message;
    }
    for (String directory : (String[]) ((Tuple2<?, ?>) message)._2()) {
      directories.add(Destination.qualify(new Path(directory), conf));
    }
    return (byte[]) ((Tuple2<?, ?>) message)._1();
  }

  /**
   * Returns the replaced directories. Call it after {@link #detach}.
   *
   * @param deleted the directories that Spark has asked the job to delete
   * @param named the partitions that the write has named
   */
  Set<Path> complete(boolean isDynamic, List<Path> deleted, List<String> named) {
    if (!named.isEmpty()) {
      directories.clear();
      // Without the dot, a name with a colon would be taken for a URI.
      named.forEach(name -> directories.add(new Path(destination, "./" + name)));
    } else if (!isDynamic) {
      deleted.forEach(path -> directories.add(Destination.qualify(path, conf)));
      if (deleted.isEmpty()
          && conf.getTrimmed(ConfKeys.CONFLICT_MODE, "").equalsIgnoreCase("replace")) {
        directories.add(destination);
      }
    }
    return directories;
  }

  /** Call this after the commit. */
  void reportTo(RunningWrite.Listener listener) {
    if (!directories.isEmpty()) {
      listener.overwritten(destination, directories, nanos, conf);
    }
  }
}

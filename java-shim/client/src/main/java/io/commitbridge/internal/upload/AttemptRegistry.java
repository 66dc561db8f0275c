package io.commitbridge.internal.upload;

import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.SetupTaskResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * The attempts of this JVM that have written files. FileSystem.create fills it, commitTask and
 * abortTask empty it. It's static because committer and FileSystem are made by different parts of
 * the engine and share nothing but the work path.
 */
public final class AttemptRegistry {
  private static final int REMEMBERED = 1_000;
  private static final Map<WorkPath, AttemptFiles> ATTEMPTS = new HashMap<>();
  /** Attempts that ended lately: a straggling writer must not bring one back, nobody would end it. */
  private static final Map<WorkPath, Boolean> ENDED = latest();
  /** What attempts that were set up may send inline; one that isn't here any more uploads all. */
  private static final Map<WorkPath, AttemptSetup> SETUPS = latest();

  private AttemptRegistry() {}

  private static <V> Map<WorkPath, V> latest() {
    return new LinkedHashMap<WorkPath, V>() {
      private static final long serialVersionUID = 1L;

      @Override
      protected boolean removeEldestEntry(Map.Entry<WorkPath, V> eldest) {
        return size() > REMEMBERED;
      }
    };
  }

  /** For setupTask: an engine that uses an attempt id again may write again. */
  public static synchronized void begin(WorkPath key, AttemptSetup setup) {
    ENDED.remove(key);
    SETUPS.put(key, setup);
  }

  /** Returns whether the attempt was set up, has written, or has ended in this JVM. */
  public static synchronized boolean knows(WorkPath key) {
    return SETUPS.containsKey(key) || ATTEMPTS.containsKey(key) || ENDED.containsKey(key);
  }

  /** Returns the destinations of the attempts that are set up and have not ended. */
  static synchronized Set<String> destinations() {
    return SETUPS.keySet().stream().map(work -> work.destination).collect(Collectors.toSet());
  }

  /** The attempt's files, to add one. */
  static synchronized AttemptFiles forWriting(WorkPath key, Settings settings, Executor threads)
      throws IOException {
    if (ENDED.containsKey(key)) {
      throw new IOException("Cannot write a file, because the task attempt was committed or"
          + " aborted: " + key);
    }
    AttemptSetup unknown = new AttemptSetup(settings, SetupTaskResponse.getDefaultInstance());
    return ATTEMPTS.computeIfAbsent(key, attempt ->
        new AttemptFiles(attempt, SETUPS.getOrDefault(attempt, unknown),
            new AttemptUploads(settings.uploadParallelism, settings.smallFileParallelism,
                new SharedOpens(settings.smallFileParallelism), threads)));
  }

  /** The attempt's files, or null where it has none in this JVM. */
  static synchronized AttemptFiles find(WorkPath key) {
    return ATTEMPTS.get(key);
  }

  /**
   * The attempt's files, for its commit.
   *
   * @return null where it wrote none
   * @throws IOException where files of the attempt are here under other names of the job: they
   *     would be missing from a commit that succeeds
   */
  public static synchronized AttemptFiles forCommit(WorkPath key) throws IOException {
    for (WorkPath other : ATTEMPTS.keySet()) {
      if (other.isSameOutput(key) && !other.equals(key)) {
        throw new IOException("Cannot commit the task attempt as " + key + ", because it wrote"
            + " its files as " + other + ". The job's configuration changed while the task ran");
      }
    }
    return ATTEMPTS.get(key);
  }

  /** Takes the attempt out; its writers can't come back. */
  public static synchronized AttemptFiles end(WorkPath key) {
    ENDED.put(key, Boolean.TRUE);
    SETUPS.remove(key);
    AttemptFiles files = ATTEMPTS.remove(key);
    if (files != null) {
      files.end();
    }
    return files;
  }

  /** How many attempts have files, for tests. */
  public static synchronized int size() {
    return ATTEMPTS.size();
  }
}

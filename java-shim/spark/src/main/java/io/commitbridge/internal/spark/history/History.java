package io.commitbridge.internal.spark.history;

import com.google.common.collect.MapMaker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;

/**
 * What the driver has read, written and deleted. It outlives a SparkContext, because a program may
 * truncate a table, restart its context, and then load the table. See
 * docs/design/spark.md#one-history-per-driver.
 */
public final class History {
  /**
   * The bound from which the limits of all records follow. A full record forgets on the safe side.
   * This is also the most deletions that SetupJob accepts.
   */
  static final int MAX_ENTRIES = 10_000;
  public static final History OF_DRIVER = new History();

  public final ReadHistory reads = new ReadHistory();
  public final DeletionHistory deletions = new DeletionHistory();
  private final Deque<FinishedJob> jobs = new ArrayDeque<>();
  private final Map<Object, Set<String>> usedKeys = new MapMaker().weakKeys().makeMap();
  private final Map<Path, Boolean> models = new LinkedHashMap<>();

  public synchronized void add(FinishedJob job) {
    jobs.add(job);
    if (jobs.size() > MAX_ENTRIES) {
      jobs.remove();
    }
  }

  /**
   * Returns the author's jobs that ended before a statement began, and the earlier ones of a
   * multi-insert, from the oldest to the latest. Any other job counts as another writer's.
   */
  public synchronized List<FinishedJob> jobsBefore(WriteAuthor author, long queryId, long startMs) {
    return jobs.stream().filter(job -> job.author.isSameAs(author))
        .filter(job -> job.endMs <= startMs || job.queryId == queryId).collect(Collectors.toList());
  }

  /** Whether a job of this driver has that ID, and had ended by that time. */
  public synchronized boolean hasEndedBy(String id, long ms) {
    return jobs.stream().anyMatch(job -> id.equals(job.id) && job.endMs <= ms);
  }

  /** Returns the uses of the keys that are a setting of this session or context. */
  public Set<String> keyUsesOf(Object owner) {
    return usedKeys.computeIfAbsent(owner, any -> ConcurrentHashMap.newKeySet());
  }

  /** Records the directory of a saved model. */
  public synchronized void addModel(Path directory) {
    put(models, directory, true);
  }

  public synchronized boolean isModel(Path directory) {
    return models.containsKey(directory);
  }

  /** Forgets the oldest entry of a full map. */
  static <K, V> void put(Map<K, V> map, K name, V value) {
    map.remove(name);
    map.put(name, value);
    if (map.size() > MAX_ENTRIES) {
      map.remove(map.keySet().iterator().next());
    }
  }
}

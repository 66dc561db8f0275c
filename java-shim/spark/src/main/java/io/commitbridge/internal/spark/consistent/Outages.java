package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.FailureKind;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.settings.Settings;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The daemons, and the single buckets of daemons, that a session's queries do not wait for until a
 * background thread gets an answer. Other settings of the connection count as another daemon.
 */
final class Outages {
  private static final Logger LOG = LoggerFactory.getLogger(Outages.class);
  private static final long RETRY_INTERVAL_MS = 2_000;

  private final Set<String> keys = ConcurrentHashMap.newKeySet();

  boolean affects(Path directory, Configuration conf) {
    if (keys.isEmpty()) {
      return false;
    }
    String daemon = new Settings(conf).connectionKey();
    return keys.contains(daemon) || keys.contains(daemon + bucketOf(directory));
  }

  static String bucketOf(Path directory) {
    return directory.toUri().getScheme() + "://" + directory.toUri().getAuthority();
  }

  /** Records a failure of the kind {@code DAEMON_DOWN} or {@code STORE_DOWN}. */
  void add(SparkContext application, Configuration conf, Path directory, Exception error) {
    FailureKind kind = FailureKind.of(error);
    Settings settings = new Settings(conf);
    String key =
        settings.connectionKey() + (kind == FailureKind.STORE_DOWN ? bucketOf(directory) : "");
    if (!keys.add(key)) {
      return;
    }
    LOG.warn("Queries may see part of a job until the daemon answers again, because Spark lists"
        + " their files itself. {}", error.getMessage());
    DaemonClient client = new DaemonClient(settings, Progress.NONE).impatient();
    // The thread must end with its session, so it does not keep this object alive.
    WeakReference<Set<String>> outages = new WeakReference<>(keys);
    Thread thread = new Thread(() -> {
      boolean isDown = true;
      while (isDown && !application.isStopped() && outages.get() != null) {
        isDown = isStillDown(client, directory, kind);
      }
      Optional.ofNullable(outages.get()).ifPresent(all -> all.remove(key));
    }, "commitbridge-read-retry");
    thread.setDaemon(true);
    thread.start();
  }

  private static boolean isStillDown(DaemonClient client, Path directory, FailureKind kind) {
    try {
      Retry.sleep(RETRY_INTERVAL_MS, "The wait for the daemon");
      // Only the job state is listed, so that one slow table does not prolong its bucket's outage.
      client.listCommittedFiles(Collections.singletonList(directory),
          request -> request.setFailFast(true).setOnlyUnfinishedJobs(true));
    } catch (IOException | IllegalArgumentException e) {
      if (FailureKind.of(e) == FailureKind.DAEMON_DOWN || FailureKind.of(e) == kind) {
        return true;
      }
    }
    LOG.info("The daemon answers again, so new reads see whole jobs");
    return false;
  }
}

package io.commitbridge.internal.application;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Retry;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the credentials of a bucket's S3A providers to a file that the daemon reloads. */
final class ProvidedCredentials {
  private static final Logger LOG = LoggerFactory.getLogger(ProvidedCredentials.class);
  /** The AWS SDK's providers renew a session at least a minute before it expires. */
  private static final long POLL_SECONDS = 5;
  private static final long TIMEOUT_SECONDS = 60;
  /** The daemon checks the file at most once in this time, unless the store rejects a request. */
  private static final long RELOAD_MS = 1_000;
  private static final String WAIT = "The wait for S3A's credentials";

  private final String bucket;
  private final AtomicBoolean isFailing = new AtomicBoolean();
  private final ScheduledExecutorService worker = Executors.newScheduledThreadPool(1, task -> {
    Thread thread = new Thread(task, "commitbridge-credentials");
    thread.setDaemon(true);
    return thread;
  });
  private Configuration source;
  private Map<String, String> sourceSettings;
  /** Only the worker uses it. */
  private S3aProviders providers;
  private volatile String json;
  private volatile DaemonFolder folder;
  private volatile String fileName;

  ProvidedCredentials(String bucket) {
    this.bucket = bucket;
    worker.scheduleWithFixedDelay(() -> {
      if (hasDaemon()) {
        refresh();
      }
    }, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Follows the providers of a configuration, and returns whether there are credentials.
   *
   * @param isInUse the configuration is that of a FileSystem which is about to be used
   */
  boolean follow(Configuration conf, boolean isInUse) throws IOException {
    Map<String, String> settings = conf.getPropsWithPrefix("fs.");
    // A custom provider may read any key, so each FileSystem of the application gets a new one.
    boolean isNew = !settings.equals(sourceSettings) || isInUse && conf != source;
    source = conf;
    sourceSettings = settings;
    if (isNew) {
      S3aProviders next = new S3aProviders(bucket, conf);
      worker.execute(() -> {
        IOUtils.closeStream(providers);
        providers = next;
      });
    }
    String before = json;
    if (isNew || isInUse) {
      awaitRefresh();
    }
    if (isNew && hasDaemon() && !json.equals(before)) {
      // Otherwise the job's first requests could still have the previous provider's identity.
      Retry.sleep(RELOAD_MS, WAIT);
    }
    return json != null;
  }

  String json() {
    return json;
  }

  /** Keeps a file up to date until its daemon exits. */
  void keepIn(DaemonFolder ofDaemon, String name) {
    fileName = name;
    folder = ofDaemon;
  }

  void stop() {
    worker.execute(() -> IOUtils.closeStream(providers));
    worker.shutdown();
  }

  private boolean hasDaemon() {
    return folder != null && !folder.isDeleted();
  }

  private void awaitRefresh() throws IOException {
    try {
      worker.submit(this::refresh).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw Retry.interrupted(WAIT);
    } catch (ExecutionException | TimeoutException e) {
      warn(e);
    }
  }

  private void refresh() {
    try {
      json = providers.resolve();
      if (hasDaemon()) {
        folder.write(fileName, json);
      }
      isFailing.set(false);
    } catch (IOException | InterruptedException | RuntimeException | LinkageError e) {
      warn(e);
    }
  }

  /** Names only the class of the error, because a provider's message may quote a secret. */
  private void warn(Throwable error) {
    if (error.getCause() != null) {
      warn(error.getCause());
    } else if (!isFailing.getAndSet(true)) {
      LOG.warn("The application's daemon may write to {} as another identity than S3A, because it"
          + " got no credentials from S3A's providers ({}). Until it does, it uses {}. Correct the"
          + " provider, or set stores.NAME.credentials in a file, and name that file in {}", bucket,
          error.getClass().getName(),
          json != null ? "the previous ones"
              : "S3A's access key or the default AWS credential chain",
          ConfKeys.DAEMON_CONFIG);
    }
  }
}

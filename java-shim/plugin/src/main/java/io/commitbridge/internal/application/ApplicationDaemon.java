package io.commitbridge.internal.application;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.HandedFiles;
import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.store.PrivateDaemon;
import java.io.Closeable;
import java.io.IOException;
import java.math.BigInteger;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A daemon that a driver starts for its own application, and that only the application can call.
 * Its process is replaced if it dies or if a bucket's settings change. The address and the secret
 * stay the same, so running tasks only retry their calls.
 */
public final class ApplicationDaemon implements PrivateDaemon {
  private static final Logger LOG = LoggerFactory.getLogger(ApplicationDaemon.class);
  private static final long RESTART_DELAY_MS = 1_000;
  /** After so many failed starts, only the next job tries again, and it reports the error. */
  private static final int RESTART_TRIES = 10;

  private final Configuration conf;
  private final String bindAddress;
  /** Null if the daemon has a configuration file. */
  private final Roots roots;
  private final Map<String, String> identityFiles = new HashMap<>();
  private final Map<String, String> settings = new LinkedHashMap<>();
  private final Map<String, String> files = new LinkedHashMap<>();
  private Map<String, String> variables;
  /** The number of callers that rely on the current {@link #variables}. */
  private int users;
  private DaemonProcess process;
  private int port;
  private boolean isStopped;

  private ApplicationDaemon(Configuration conf, String bindAddress) throws IOException {
    this.conf = new Configuration(conf);
    this.bindAddress = bindAddress;
    roots = conf.getTrimmed(ConfKeys.DAEMON_CONFIG, "").isEmpty() ? new Roots(conf) : null;
    variables = roots == null ? Collections.emptyMap() : roots.variables();
    port = conf.getInt(ConfKeys.DAEMON_PORT, 0);
  }

  /**
   * Starts one and waits until it answers.
   *
   * @param conf has the settings of the daemon and of S3A
   * @param host where executors reach this driver
   * @param bindAddress where it listens on this machine
   */
  public static ApplicationDaemon start(Configuration conf, String host, String bindAddress)
      throws IOException {
    ApplicationDaemon daemon = new ApplicationDaemon(conf, bindAddress);
    SelfSignedCertificate identity = SelfSignedCertificate.of(host);
    String token = new BigInteger(256, new SecureRandom()).toString(Character.MAX_RADIX);
    daemon.identityFiles.put("TLS_CERT", identity.certificate);
    daemon.identityFiles.put("TLS_KEY", identity.key);
    daemon.identityFiles.put("AUTH_TOKENS_FILE", "application " + token + "\n");
    try {
      daemon.ensureRunning();
    } catch (IOException e) {
      daemon.stop();
      throw e;
    }
    String prefix = HandedFiles.PREFIX + "commitbridge-" + UUID.randomUUID() + "/";
    daemon.files.put(prefix + "ca.pem", identity.certificate);
    // Spark's environment page hides what is called so.
    daemon.files.put(prefix + "token", token);
    String endpoint = host + ":" + daemon.port;
    daemon.settings.put(ConfKeys.ENDPOINTS, endpoint);
    daemon.settings.put(ConfKeys.TLS_ENABLED, "true");
    daemon.settings.put(ConfKeys.TLS_CA_FILE, prefix + "ca.pem");
    daemon.settings.put(ConfKeys.AUTH_TOKEN_FILE, prefix + "token");
    daemon.settings.put(ConfKeys.INTERNAL_DAEMON_AS_S3A, Boolean.toString(daemon.roots != null));
    BY_ENDPOINT.put(endpoint, daemon);
    return daemon;
  }

  /** What each JVM of the application needs in its configuration. */
  public Map<String, String> settings() {
    return settings;
  }

  /** What {@link #settings} names, for {@link HandedFiles#take}. */
  public Map<String, String> files() {
    return files;
  }

  /** Waits until it has cleaned up. */
  public synchronized void stop() {
    isStopped = true;
    BY_ENDPOINT.values().remove(this);
    stopProcess();
    if (roots != null) {
      roots.stop();
    }
  }

  @Override
  public synchronized Closeable hold(Map<String, Configuration> byBucket, Configuration ofOthers)
      throws IOException {
    Map<String, String> wanted = variables;
    if (roots != null) {
      roots.update(byBucket, ofOthers);
      wanted = roots.variables();
    }
    // Another thread may have checked the store and not yet set its job up. A change of the store
    // between those two steps would send that job to the wrong one.
    while (users > 0 && !wanted.equals(variables)) {
      try {
        wait();
      } catch (InterruptedException e) {
        throw Retry.interrupted("The wait for the application's daemon");
      }
    }
    Map<String, String> before = variables;
    if (!wanted.equals(before)) {
      LOG.info("Restarting the application's daemon, because the settings of S3A have changed");
      stopProcess();
      variables = wanted;
    }
    try {
      ensureRunning();
    } catch (IOException e) {
      // One write with invalid settings must not leave running jobs without a daemon.
      variables = before;
      restartLater();
      throw e;
    }
    users++;
    return this::release;
  }

  private synchronized void release() {
    users--;
    notifyAll();
  }

  private void stopProcess() {
    if (process != null) {
      process.stop();
      process = null;
    }
  }

  private synchronized void ensureRunning() throws IOException {
    if (isStopped || process != null && !process.exit().isDone()) {
      return;
    }
    if (process != null) {
      LOG.warn("The application's daemon has exited unexpectedly. Starting it again");
      process = null;
    }
    Map<String, String> all = new HashMap<>(variables);
    all.put("LISTEN", bindAddress + ":" + port);
    Map<String, ProvidedCredentials> credentials =
        roots == null ? Collections.emptyMap() : roots.credentialsIn(variables);
    Map<String, String> contents = new HashMap<>(identityFiles);
    credentials.forEach((name, source) -> contents.put(name, source.json()));
    process = DaemonProcess.start(conf, all, contents);
    credentials.forEach((name, source) -> source.keepIn(process.folder(), name));
    port = process.port();
    process.exit().thenRun(this::restartLater);
  }

  /** Running tasks need the daemon too, so a restart cannot wait for the next job. */
  private void restartLater() {
    Thread thread = new Thread(() -> {
      for (int tries = 1; tries <= RESTART_TRIES; tries++) {
        try {
          Retry.sleep(tries * RESTART_DELAY_MS, "The restart of the application's daemon");
          ensureRunning();
          return;
        } catch (IOException e) {
          LOG.warn("Could not restart the application's daemon: {}", e.getMessage());
        }
      }
    }, "commitbridge-daemon-restart");
    thread.setDaemon(true);
    thread.start();
  }
}

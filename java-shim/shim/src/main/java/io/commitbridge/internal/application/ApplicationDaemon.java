package io.commitbridge.internal.application;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.HandedFiles;
import io.commitbridge.internal.engine.S3aSettings;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A daemon that a driver starts for its own application. It ends with the driver, whatever ends
 * that, and takes calls only of those who have the secret that was made for this application.
 */
public final class ApplicationDaemon {
  private static final Logger LOG = LoggerFactory.getLogger(ApplicationDaemon.class);
  private static final long TO_START_SECONDS = 60;
  /** It lets calls end, and cleans up after the last jobs. */
  private static final long TO_END_SECONDS = 60;
  private static final int LINES_SHOWN = 20;
  private static final Pattern LISTENING =
      Pattern.compile("\"message\":\"listening\",\"addresses\":\\[\"[^\"]*:(\\d+)\"");
  private static final Pattern TROUBLE = Pattern.compile("\"level\":\"(?:warn|error)\"");

  /**
   * Ends the daemon in order when its standard input ends: when it's told to, or when the driver is
   * gone.
   */
  private static final String WITH_ITS_DRIVER = String.join("\n",
      "folder=$1; shift",
      "exec 3<&0",
      "_COMMITBRIDGE_DRIVER_PID=$PPID \"$@\" </dev/null 3<&- &",
      "daemon=$!",
      "(read -r _ <&3; kill -TERM $daemon) 2>/dev/null &",
      "wait $daemon",
      "code=$?",
      "rm -r \"$folder\"",
      "exit $code");

  /**
   * Runs its first argument as a script. In a session of its own: a Ctrl-C in the driver's terminal is
   * for the driver, which aborts its jobs then, and a cluster that kills all of the driver's processes
   * at once would leave a daemon without anybody to end it.
   */
  private static final String APART = String.join("\n",
      "if command -v setsid >/dev/null; then exec setsid /bin/sh -c \"$@\"; fi",
      "exec /bin/sh -c \"$@\"");

  private final Process process;
  private final Map<String, String> settings = new LinkedHashMap<>();
  private final Map<String, String> files = new LinkedHashMap<>();
  private final CompletableFuture<String> port = new CompletableFuture<>();

  private ApplicationDaemon(Process process) {
    this.process = process;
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
    Path folder = Files.createTempDirectory("commitbridge-");
    try {
      return startIn(folder, conf, host, bindAddress);
    } catch (IOException | RuntimeException e) {
      // Where it was started already, that has removed its folder.
      FileUtil.fullyDelete(folder.toFile());
      throw e;
    }
  }

  private static ApplicationDaemon startIn(
      Path folder, Configuration conf, String host, String bindAddress) throws IOException {
    SelfSignedCertificate identity = SelfSignedCertificate.of(host);
    String token = new BigInteger(256, new SecureRandom()).toString(Character.MAX_RADIX);
    Map<String, String> environment = new LinkedHashMap<>();
    environment.put("LISTEN", bindAddress + ":" + conf.getInt(ConfKeys.DAEMON_PORT, 0));
    environment.put("TLS_CERT", write(folder.resolve("daemon.crt"), identity.certificate));
    environment.put("TLS_KEY", write(folder.resolve("daemon.key"), identity.key));
    environment.put("AUTH_TOKENS_FILE", write(folder.resolve("tokens"), "application " + token + "\n"));
    environment.put("DRAIN_NOTICE", "0s");
    // The line that names the port.
    environment.put("LOG_LEVEL", "info");
    List<String> command = new ArrayList<>();
    Collections.addAll(command, "/bin/sh", "-c", APART, "sh", WITH_ITS_DRIVER, "sh", folder.toString(),
        Executable.find(conf, folder).toString(), "serve");
    String file = conf.getTrimmed(ConfKeys.DAEMON_CONFIG, "");
    if (file.isEmpty()) {
      environment.putAll(Roots.of(conf));
      S3aSettings.passedToDaemon(conf);
    } else {
      Collections.addAll(command, "--config", file);
    }
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("COMMITBRIDGE_"));
    environment.forEach((key, value) -> builder.environment().put("COMMITBRIDGE_" + key, value));
    ApplicationDaemon daemon = new ApplicationDaemon(builder.start());
    daemon.await();
    String prefix = HandedFiles.PREFIX + folder.getFileName() + "/";
    daemon.files.put(prefix + "ca.pem", identity.certificate);
    // Spark's environment page hides what is called so.
    daemon.files.put(prefix + "token", token);
    daemon.settings.put(ConfKeys.ENDPOINTS, host + ":" + daemon.port.join());
    daemon.settings.put(ConfKeys.TLS_ENABLED, "true");
    daemon.settings.put(ConfKeys.TLS_CA_FILE, prefix + "ca.pem");
    daemon.settings.put(ConfKeys.AUTH_TOKEN_FILE, prefix + "token");
    daemon.settings.put(ConfKeys.INTERNAL_DAEMON_AS_S3A, Boolean.toString(file.isEmpty()));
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
  public void stop() {
    try {
      process.getOutputStream().close();
      if (!process.waitFor(TO_END_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("The application's daemon is still shutting down. It will exit when it has"
            + " finished its cleanup");
      }
    } catch (IOException e) {
      LOG.debug("The application's daemon had already exited", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void await() throws IOException {
    List<String> said = Collections.synchronizedList(new ArrayList<>());
    Thread reader = new Thread(() -> passOn(said), "commitbridge-daemon-log");
    reader.setDaemon(true);
    reader.start();
    try {
      port.get(TO_START_SECONDS, TimeUnit.SECONDS);
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The application's daemon did not report its port", e);
    }
    stop();
    throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "The application's own daemon did not start: " + String.join("\n", said));
  }

  /** Its log goes into the driver's, warnings and errors as such. */
  private void passOn(List<String> said) {
    try (BufferedReader lines = new BufferedReader(
        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Matcher listening = LISTENING.matcher(line);
        if (listening.find()) {
          port.complete(listening.group(1));
        } else if (!port.isDone() && said.size() < LINES_SHOWN) {
          said.add(line);
        }
        if (TROUBLE.matcher(line).find()) {
          LOG.warn("The application's daemon: {}", line);
        } else {
          LOG.debug("The application's daemon: {}", line);
        }
      }
    } catch (IOException e) {
      LOG.debug("Could not read the rest of the daemon's log", e);
    }
    port.completeExceptionally(new IOException("The daemon exited before it started listening"));
  }

  private static String write(Path file, String text) throws IOException {
    // The folder is its owner's alone.
    return Files.write(file, text.getBytes(StandardCharsets.UTF_8)).toString();
  }
}

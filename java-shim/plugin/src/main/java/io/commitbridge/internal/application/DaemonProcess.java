package io.commitbridge.internal.application;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One process of an {@link ApplicationDaemon}. It ends with the driver, whatever ends that. */
final class DaemonProcess {
  private static final Logger LOG = LoggerFactory.getLogger(ApplicationDaemon.class);
  private static final String PREFIX = "COMMITBRIDGE_";
  private static final String EXTRA_CAS = "NODE_EXTRA_CA_CERTS";
  private static final long TO_START_SECONDS = 60;
  /** It lets calls end, and cleans up after the last jobs. */
  private static final long TO_END_SECONDS = 60;
  private static final int LINES_SHOWN = 20;

  /**
   * Ends the daemon in order when its standard input ends: when it's told to, or when the driver is
   * gone. Until then all three processes ignore the signals that a service manager sends to the
   * whole service, because the driver may still finish its jobs.
   */
  private static final String WITH_ITS_DRIVER = String.join("\n",
      "folder=$1; shift",
      "exec 3<&0",
      "trap '' HUP INT TERM",
      "alive=$folder/keep-alive",
      ": >\"$alive\"",
      "export _COMMITBRIDGE_DRIVER_PID=$PPID _COMMITBRIDGE_KEEP_ALIVE_FILE=\"$alive\"",
      // If the watcher's signal came while it was still ignored, the file is already gone.
      "(trap - TERM; test -e \"$alive\" && exec \"$@\") </dev/null 3<&- &",
      "daemon=$!",
      // The watcher must not hold the log open, whose end tells the driver that the daemon is gone.
      "(read -r _ <&3; rm -f \"$alive\"; kill -TERM $daemon) >/dev/null 2>&1 &",
      "watcher=$!",
      "wait $daemon",
      "code=$?",
      "kill -KILL $watcher 2>/dev/null",
      "rm -rf \"$folder\"",
      "exit $code");

  /**
   * Runs its first argument as a script, in a session of its own. A Ctrl-C in the driver's terminal
   * is for the driver, which then aborts its jobs. And a cluster that kills all of the driver's
   * processes at once would leave nobody to end the daemon.
   */
  private static final String APART = String.join("\n",
      "if command -v setsid >/dev/null; then exec setsid /bin/sh -c \"$@\"; fi",
      "exec /bin/sh -c \"$@\"");

  private final Process process;
  private final DaemonFolder folder;
  private final boolean isFromJar;
  private final CompletableFuture<Integer> port = new CompletableFuture<>();
  private final CompletableFuture<Void> exit = new CompletableFuture<>();

  /** One line of the daemon's output. A line that is not JSON has no fields. */
  private static final class Event {
    private static final Gson GSON = new Gson();
    private String level;
    private String message;
    private String[] addresses;

    static Event parse(String line) {
      try {
        return line.startsWith("{") ? GSON.fromJson(line, Event.class) : new Event();
      } catch (JsonParseException e) {
        return new Event();
      }
    }
  }

  private DaemonProcess(Process process, DaemonFolder folder, boolean isFromJar) {
    this.folder = folder;
    this.isFromJar = isFromJar;
    this.process = process;
  }

  /**
   * Starts one and waits until it listens.
   *
   * @param variables its settings, without the prefix {@code COMMITBRIDGE_}
   * @param files more settings, each with the content of the file that it names
   */
  static DaemonProcess start(Configuration conf, Map<String, String> variables,
      Map<String, String> files) throws IOException {
    Path temporary = Paths.get(System.getProperty("java.io.tmpdir"));
    DaemonFolder folder = null;
    DaemonProcess daemon = null;
    try {
      Path program;
      Map<String, String> settings = new HashMap<>(variables);
      String authorities = TrustedAuthorities.pem(System.getenv().getOrDefault(EXTRA_CAS, ""));
      Path authoritiesFile;
      try {
        folder = DaemonFolder.createIn(temporary);
        program = Executable.find(conf, folder.path());
        for (Map.Entry<String, String> file : files.entrySet()) {
          settings.put(file.getKey(), folder.write(file.getKey(), file.getValue()).toString());
        }
        authoritiesFile = folder.write("authorities.pem", authorities);
      } catch (IOException e) {
        throw e instanceof CommitbridgeException ? e : UnfitHost.cannotWrite(temporary, e);
      }
      ProcessBuilder builder = new ProcessBuilder(command(conf, folder.path(), program));
      addVariables(builder.environment(), settings, authoritiesFile);
      daemon = new DaemonProcess(
          builder.redirectErrorStream(true).start(), folder, program.startsWith(folder.path()));
    } finally {
      if (daemon == null && folder != null) {
        folder.delete();
      }
    }
    daemon.await();
    return daemon;
  }

  private static void addVariables(
      Map<String, String> environment, Map<String, String> settings, Path authorities) {
    environment.keySet().removeIf(name -> name.startsWith(PREFIX));
    settings.forEach((key, value) -> environment.put(PREFIX + key, value));
    environment.put(PREFIX + "DRAIN_NOTICE", "0s");
    environment.put("_COMMITBRIDGE_PRINT_ADDRESSES", "1");
    environment.put(EXTRA_CAS, authorities.toString());
  }

  private static List<String> command(Configuration conf, Path folder, Path program) {
    List<String> command = new ArrayList<>();
    Collections.addAll(command, "/bin/sh", "-c", APART, "sh", WITH_ITS_DRIVER, "sh",
        folder.toString(), program.toString(), "serve");
    String file = conf.getTrimmed(ConfKeys.DAEMON_CONFIG, "");
    if (!file.isEmpty()) {
      Collections.addAll(command, "--config", file);
    }
    return command;
  }

  /** Has a file for each of the settings that {@link #start} was given with a content. */
  DaemonFolder folder() {
    return folder;
  }

  int port() {
    return port.join();
  }

  /** Completes when the process has ended, for whatever reason. */
  CompletableFuture<Void> exit() {
    return exit;
  }

  /** Waits until it has cleaned up. */
  void stop() {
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
    String what = port.isDone() ? "exited at its start" : "did not start in time";
    stop();
    String output = String.join("\n", said);
    IOException unfit =
        isFromJar && !process.isAlive() ? UnfitHost.ofExit(process.exitValue(), output) : null;
    throw unfit != null ? unfit : new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "The application's own daemon " + what + ": " + output);
  }

  /** Takes the port from the daemon's output, and copies that output to the driver's log. */
  private void passOn(List<String> said) {
    try (BufferedReader lines = new BufferedReader(
        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Event event = Event.parse(line);
        if ("listening".equals(event.message)) {
          String address = event.addresses[0];
          port.complete(Integer.valueOf(address.substring(address.lastIndexOf(':') + 1)));
        } else if (!port.isDone() && said.size() < LINES_SHOWN) {
          said.add(line);
        }
        if ("warn".equals(event.level) || "error".equals(event.level)) {
          LOG.warn("The application's daemon: {}", line);
        } else if (event.message == null) {
          LOG.info("The application's daemon: {}", line);
        } else {
          LOG.debug("The application's daemon: {}", line);
        }
      }
    } catch (IOException e) {
      LOG.debug("Could not read the rest of the daemon's log", e);
    }
    folder.delete();
    port.completeExceptionally(new IOException("The daemon exited before it started listening"));
    exit.complete(null);
  }
}

package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each driver is a JVM of its own, and a shell script stands in for its daemon. */
class DaemonFolderTest {
  private final List<Process> drivers = new ArrayList<>();
  @TempDir
  Path temporary;

  /** Starts two daemons, as an application does whose next session overlaps the first one. */
  public static void main(String[] program) throws IOException {
    Configuration conf = new Configuration(false);
    conf.set(ConfKeys.DAEMON_EXECUTABLE, program[0]);
    List<DaemonProcess> daemons = new ArrayList<>();
    while (daemons.size() < 2) {
      daemons.add(DaemonProcess.start(
          conf, Collections.emptyMap(), Collections.singletonMap("TLS_KEY", "secret")));
    }
    System.out.println("started");
    System.in.read();
    daemons.forEach(DaemonProcess::stop);
  }

  @AfterEach
  void stopDrivers() throws Exception {
    for (Process driver : drivers) {
      driver.getOutputStream().close();
      driver.waitFor();
    }
  }

  private void startDriver(String name) throws IOException {
    Path program = Files.write(temporary.resolve(name), Arrays.asList("#!/bin/sh",
        "echo $COMMITBRIDGE_TLS_KEY >> \"$0.keys\"",
        "echo $PPID >> \"$0.shells\"",
        "echo '{\"addresses\": [\"[::1]:7421\"], \"message\": \"listening\"}'",
        "exec sleep 600"));
    assertTrue(program.toFile().setExecutable(true));
    Process driver = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
        "-Djava.io.tmpdir=" + temporary, "-cp", System.getProperty("java.class.path"),
        DaemonFolderTest.class.getName(), program.toString()).start();
    drivers.add(driver);
    assertEquals("started", new BufferedReader(
        new InputStreamReader(driver.getInputStream(), StandardCharsets.UTF_8)).readLine());
  }

  private long keysLeftBy(String name) throws IOException {
    return Files.readAllLines(temporary.resolve(name + ".keys")).stream()
        .filter(key -> Files.exists(Paths.get(key))).count();
  }

  @Test
  void theNextDriverDeletesOnlyTheFoldersOfDeadOnes() throws Exception {
    Path unknown = Files.createDirectory(temporary.resolve("commitbridge-driver-without-lock"));
    startDriver("alive");
    startDriver("dead");
    // The shells go first, because they would clean up after their driver. The driver would clean
    // up after them if they died, so they are only stopped until it is dead.
    String shells = String.join(" ", Files.readAllLines(temporary.resolve("dead.shells")));
    assertEquals(0, new ProcessBuilder("sh", "-c", "kill -STOP " + shells).start().waitFor());
    drivers.remove(1).destroyForcibly().waitFor();
    assertEquals(0, new ProcessBuilder("sh", "-c", "kill -KILL " + shells).start().waitFor());
    assertEquals(2, keysLeftBy("dead"));

    startDriver("next");
    for (String key : Files.readAllLines(temporary.resolve("dead.keys"))) {
      assertFalse(Files.exists(Paths.get(key).getParent()), key);
    }
    assertEquals(2, keysLeftBy("alive"));
    assertEquals(2, keysLeftBy("next"));
    assertTrue(Files.exists(unknown));
  }
}

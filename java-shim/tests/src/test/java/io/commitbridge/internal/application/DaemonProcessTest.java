package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shell script stands in for the daemon. */
class DaemonProcessTest {
  @TempDir
  Path folder;

  private DaemonProcess start(String... script) throws IOException {
    Path program = Files.write(folder.resolve("daemon"), Lists.asList("#!/bin/sh", script));
    assertTrue(program.toFile().setExecutable(true));
    Configuration conf = new Configuration(false);
    conf.set(ConfKeys.DAEMON_EXECUTABLE, program.toString());
    return DaemonProcess.start(conf, Collections.emptyMap(), Collections.emptyMap());
  }

  private int portOf(String... script) throws IOException {
    DaemonProcess process = start(script);
    process.exit().join();
    return process.port();
  }

  @Test
  void onlyTheDriverStopsTheDaemon() throws IOException {
    DaemonProcess process = start("file=$_COMMITBRIDGE_KEEP_ALIVE_FILE",
        "trap 'test -e \"$file\" || exit' TERM",
        "kill -TERM $PPID $$",
        "echo '{\"addresses\": [\"[::1]:7421\"], \"message\": \"listening\"}'",
        "while :; do sleep 0.01; done");
    Path directory = process.folder().path();
    process.stop();
    process.exit().join();
    assertFalse(Files.exists(directory));
  }

  @Test
  void findsTheAnnouncedPortAmongOtherLines() throws IOException {
    assertEquals(7421, portOf("echo text; echo; echo '{ cut'", "echo '{\"message\":\"starting\"}'",
        "test -n \"$_COMMITBRIDGE_PRINT_ADDRESSES\" || exit",
        "echo '{\"addresses\": [\"[::1]:7421\"], \"message\": \"listening\"}'"));
  }

  @Test
  void findsThePortInTheLogOfAnEarlierRelease() throws IOException {
    assertEquals(7422, portOf("echo '{\"time\":\"2026-01-01T00:00:00.000Z\",\"level\":\"info\","
        + "\"message\":\"listening\",\"addresses\":[\"127.0.0.1:7422\"]}' >&2"));
  }

  @Test
  void reportsTheOutputOfADaemonThatExits() {
    assertEquals("The application's own daemon exited at its start: no roots",
        assertThrows(IOException.class, () -> portOf("echo no roots >&2")).getMessage());
  }
}

package io.commitbridge.internal.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Properties;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripts stand in for the jar's daemon, and system properties for the host. */
class UnfitHostTest {
  private final Properties before = (Properties) System.getProperties().clone();
  @TempDir
  Path jar;
  @TempDir
  Path temporary;

  @BeforeEach
  void simulateHost() {
    System.setProperty("os.name", "Linux");
    System.setProperty("os.arch", "amd64");
    System.setProperty("java.io.tmpdir", temporary.toString());
  }

  @AfterEach
  void restoreHost() {
    for (String key : Arrays.asList("os.name", "os.arch", "java.io.tmpdir")) {
      System.setProperty(key, before.getProperty(key));
    }
  }

  private String errorOf(String... script) throws IOException {
    Path folder = Files.createDirectories(jar.resolve("io/commitbridge/daemon/linux-amd64"));
    Files.write(folder.resolve("commitbridge"), Arrays.asList(script));
    Configuration conf = new Configuration(false);
    try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
      conf.setClassLoader(loader);
      String error = assertThrows(IOException.class, () ->
          DaemonProcess.start(conf, Collections.emptyMap(), Collections.emptyMap())).getMessage();
      assertEquals(0, temporary.toFile().list().length);
      return error;
    }
  }

  private static void assertNames(String error, String... parts) {
    assertTrue(Arrays.stream(parts).allMatch(error::contains), error);
  }

  @Test
  void namesAMissingLoader() throws IOException {
    assertNames(errorOf("#!/missing/ld-linux-x86-64.so.2"), "musl", ConfKeys.DAEMON_EXECUTABLE);
  }

  @Test
  void namesAnOldLibrary() throws IOException {
    assertNames(errorOf("#!/bin/sh", "echo \"version 'GLIBC_2.27' not found\" >&2; exit 1"),
        "too old", "glibc 2.28", "GLIBC_2.27", ConfKeys.ENDPOINTS);
  }

  @Test
  void doesNotBlameTheHostForTheDaemonsOwnError() throws IOException {
    assertEquals("The application's own daemon exited at its start: no roots",
        errorOf("#!/bin/sh", "echo no roots; exit 1"));
  }

  @Test
  void namesBothProcessors() throws IOException {
    System.setProperty("os.arch", "aarch64");
    assertNames(errorOf(), "the daemon for linux-amd64", "--platform linux-arm64");
  }

  @Test
  void advisesNoPackageOnMacOs() throws IOException {
    System.setProperty("os.name", "Mac OS X");
    String error = errorOf();
    assertNames(error, "only for Linux", ConfKeys.DAEMON_EXECUTABLE);
    assertFalse(error.contains("commitbridge-daemon-"), error);
  }

  @Test
  void namesATemporaryDirectoryThatCannotBeWritten() throws IOException {
    System.setProperty("java.io.tmpdir", temporary.resolve("missing").toString());
    assertNames(errorOf(), temporary.resolve("missing").toString(), "-Djava.io.tmpdir=");
  }
}

package io.commitbridge.internal.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReleasesTest {
  @TempDir
  Path folder;

  private URL jar(String name, String version) throws IOException {
    try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(folder.resolve(name)))) {
      jar.putNextEntry(new ZipEntry("io/commitbridge/ConfKeys.class"));
      if (version != null) {
        jar.putNextEntry(new ZipEntry("io/commitbridge/build.properties"));
        jar.write(("version=" + version).getBytes(StandardCharsets.UTF_8));
      }
    }
    return folder.resolve(name).toUri().toURL();
  }

  @Test
  void listsEachReleaseOnceWithItsFirstJar() throws IOException {
    URL[] jars = {jar("old.jar", null), jar("plugin.jar", "0.4.0"), jar("same.jar", "0.4.0")};
    try (URLClassLoader loader = new URLClassLoader(jars, null)) {
      assertEquals(Arrays.asList("an unknown version in " + jars[0], "0.4.0 in " + jars[1]),
          Releases.in(loader));
    }
  }

  @Test
  void buildsOfOneVersionDifferByTheirCommits() throws IOException {
    URL[] jars = {jar("a.jar", "0.4.0\ncommit=aa"), jar("b.jar", "0.4.0\ncommit=bb")};
    try (URLClassLoader loader = new URLClassLoader(jars, null)) {
      assertEquals(Arrays.asList("0.4.0 (aa) in " + jars[0], "0.4.0 (bb) in " + jars[1]),
          Releases.in(loader));
    }
  }
}

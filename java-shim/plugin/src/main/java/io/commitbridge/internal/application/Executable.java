package io.commitbridge.internal.application;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.apache.hadoop.conf.Configuration;

/** The program {@code commitbridge}, wherever the driver's host has it. */
final class Executable {
  private static final String NAME = "commitbridge";
  private static final List<String> PLATFORMS = Arrays.asList("linux-amd64", "linux-arm64");

  private Executable() {}

  /**
   * Looks in the order that {@link ConfKeys#DAEMON_EXECUTABLE} says.
   *
   * @param folder where one from a jar is put
   */
  static Path find(Configuration conf, Path folder) throws IOException {
    String named = conf.getTrimmed(ConfKeys.DAEMON_EXECUTABLE, "");
    if (!named.isEmpty()) {
      if (Files.isExecutable(Paths.get(named))) {
        return Paths.get(named);
      }
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          ConfKeys.DAEMON_EXECUTABLE + " is '" + named + "', but the driver's host has no"
          + " executable file at that path. Correct the path, or unset the key");
    }
    URL carried = inJar(platform(), conf);
    Path file = folder.resolve(NAME);
    if (carried != null) {
      try (InputStream in = carried.openStream()) {
        Files.copy(in, file);
      }
      if (file.toFile().setExecutable(true) && Files.isExecutable(file)) {
        return file;
      }
    }
    String path = System.getenv().getOrDefault("PATH", "");
    return Arrays.stream(path.split(File.pathSeparator)).filter(entry -> !entry.isEmpty())
        .map(entry -> Paths.get(entry, NAME)).filter(Files::isExecutable).findFirst()
        .orElseThrow(() ->
            carried == null ? missing(conf) : UnfitHost.cannotExecute(folder.getParent()));
  }

  /** Returns null if no jar has the program for that platform. */
  private static URL inJar(String platform, Configuration conf) {
    String resource = "io/commitbridge/daemon/" + platform + "/" + NAME;
    // If this jar is on the driver's class path, its own loader does not see spark.jars.
    URL own = Executable.class.getClassLoader().getResource(resource);
    return own != null ? own : conf.getClassLoader().getResource(resource);
  }

  private static IOException missing(Configuration conf) {
    String platform = platform();
    if (!PLATFORMS.contains(platform)) {
      return UnfitHost.unsupported(platform);
    }
    for (String other : PLATFORMS) {
      if (inJar(other, conf) != null) {
        return UnfitHost.otherProcessor(other, platform);
      }
    }
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "Cannot start the daemon: the driver's host has no program named " + NAME + ". Put it"
        + " on the PATH, set " + ConfKeys.DAEMON_EXECUTABLE + ", or add"
        + " io.commitbridge:commitbridge-daemon-" + platform + " to spark.jars.packages. To use"
        + " a daemon that is already running, set " + ConfKeys.ENDPOINTS + ". In Spark, prefix"
        + " the Commitbridge keys with spark.hadoop.");
  }

  private static String platform() {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
    String processor = System.getProperty("os.arch");
    return system + "-" + (processor.equals("aarch64") ? "arm64" : processor);
  }
}

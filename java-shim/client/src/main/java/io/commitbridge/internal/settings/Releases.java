package io.commitbridge.internal.settings;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds several releases of the jar on one class path. This class uses no other class of the jar,
 * because that class could come from the other release.
 */
public final class Releases {
  private static final Logger LOG = LoggerFactory.getLogger(Releases.class);
  private static final String IN_EVERY_RELEASE = "io/commitbridge/ConfKeys.class";
  private static final AtomicBoolean CHECKED = new AtomicBoolean();

  private Releases() {}

  /** Warns if there are several, unless this JVM has checked already. */
  public static void warnOnce() {
    if (CHECKED.getAndSet(true)) {
      return;
    }
    ClassLoader context = Thread.currentThread().getContextClassLoader();
    try {
      List<String> found = in(context == null ? Releases.class.getClassLoader() : context);
      if (found.size() > 1) {
        LOG.warn("The class path has several releases of Commitbridge: {}. The first one hides the"
            + " classes of the others. Remove all jars but one", String.join(", ", found));
      }
    } catch (IOException e) {
      LOG.debug("Cannot read the versions of the jars on the class path", e);
    }
  }

  /** Returns each release with its first jar, in the order in which the loader searches. */
  static List<String> in(ClassLoader loader) throws IOException {
    Map<String, String> releases = new LinkedHashMap<>();
    for (URL url : Collections.list(loader.getResources(IN_EVERY_RELEASE))) {
      String version = versionOf(url);
      String jar = url.getPath().replaceFirst("!?/" + IN_EVERY_RELEASE + "$", "");
      releases.putIfAbsent(version, version + " in " + jar);
    }
    return new ArrayList<>(releases.values());
  }

  private static String versionOf(URL classFile) throws IOException {
    Properties build = new Properties();
    try (InputStream in = new URL(classFile, "build.properties").openStream()) {
      build.load(in);
      // A build from a clone has the version of the release before it.
      String commit = build.getProperty("commit", "");
      return build.getProperty("version") + (commit.isEmpty() ? "" : " (" + commit + ")");
    } catch (FileNotFoundException e) {
      return "an unknown version";
    }
  }
}

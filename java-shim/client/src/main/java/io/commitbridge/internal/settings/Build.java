package io.commitbridge.internal.settings;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells which build of the jar runs, because the jar's file name need not have its version. */
public final class Build {
  private static final Logger LOG = LoggerFactory.getLogger(Build.class);
  private static final AtomicBoolean LOGGED = new AtomicBoolean();

  private Build() {}

  /** Logs the version and the commit, unless this JVM has already done so. */
  public static void logOnce() {
    if (!LOGGED.getAndSet(true)) {
      LOG.info("Commitbridge jar: {}", describe());
      Releases.warnOnce();
    }
  }

  /** An application that repackages the jar may drop the resource, which must not fail a job. */
  private static String describe() {
    Properties build = new Properties();
    try (InputStream in = Build.class.getResourceAsStream("/io/commitbridge/build.properties")) {
      if (in != null) {
        build.load(in);
      }
    } catch (IOException e) {
      LOG.debug("Cannot read the version of the jar", e);
    }
    String commit = build.getProperty("commit", "");
    return "version=" + build.getProperty("version", "unknown")
        + (commit.isEmpty() ? "" : " commit=" + commit);
  }
}

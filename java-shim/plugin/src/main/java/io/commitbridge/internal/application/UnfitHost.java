package io.commitbridge.internal.application;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** The errors for a driver's host that cannot run the daemon of a jar, each with its way out. */
final class UnfitHost {
  /** The exit codes of a shell or a loader that cannot start a program. */
  private static final int CANNOT_EXECUTE = 126;
  private static final int NOT_FOUND = 127;
  /** If a library is too old, glibc's loader exits with 1, as the daemon itself may. */
  private static final Pattern OLD_LIBRARY = Pattern.compile("\\b(GLIBC|GLIBCXX|CXXABI)_\\d");
  private static final String OTHER_DAEMON = "run the daemon with Node.js 20.19 or later: set "
      + ConfKeys.DAEMON_EXECUTABLE + " to dist/main.js of a built clone. To use a daemon on another"
      + " host, set " + ConfKeys.ENDPOINTS + ". In Spark, prefix these keys with spark.hadoop.";
  private static final String OTHER_DIRECTORY = ". Choose another directory by adding"
      + " -Djava.io.tmpdir=DIRECTORY to spark.driver.extraJavaOptions, or " + OTHER_DAEMON;

  private UnfitHost() {}

  static IOException cannotWrite(Path directory, IOException cause) {
    return refusal("its files could not be written to the temporary directory " + directory + " ("
        + cause + "). They need 150 MB" + OTHER_DIRECTORY, cause);
  }

  static IOException cannotExecute(Path directory) {
    return refusal("programs in the temporary directory " + directory + " may not be executed. It"
        + " is probably mounted with noexec" + OTHER_DIRECTORY, null);
  }

  static IOException unsupported(String platform) {
    return refusal("a jar has the daemon only for Linux on amd64 or arm64, and the driver's host"
        + " is " + platform + ". Instead, " + OTHER_DAEMON, null);
  }

  static IOException otherProcessor(String ofJar, String ofHost) {
    return refusal("the jar has the daemon for " + ofJar + ", and the driver's host is " + ofHost
        + ". Build the jar with npm run build:plugin -- --platform " + ofHost + ", or use the"
        + " package io.commitbridge:commitbridge-daemon-" + ofHost, null);
  }

  /** Returns null if the program has been loaded, and has exited for a reason of its own. */
  static IOException ofExit(int code, String output) {
    String cause;
    if (OLD_LIBRARY.matcher(output).find()) {
      cause = "the host's C or C++ library is too old";
    } else if (code == NOT_FOUND) {
      cause = "the host lacks a loader or a library. Alpine, for example, has musl and no glibc";
    } else if (code == CANNOT_EXECUTE) {
      cause = "the host refuses to execute the program";
    } else {
      return null;
    }
    return refusal(cause + ". The jar's daemon needs glibc 2.28 or later and libstdc++. Use a host"
        + " or an image that has them, or " + OTHER_DAEMON + " The host said: " + output, null);
  }

  private static IOException refusal(String causeAndFix, IOException cause) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION,
        "Cannot start the daemon, because " + causeAndFix, cause);
  }
}

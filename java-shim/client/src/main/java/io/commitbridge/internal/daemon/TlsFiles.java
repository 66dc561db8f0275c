package io.commitbridge.internal.daemon;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.settings.Settings;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** The files that {@code commitbridge.tls.*} names. They are replaced while a JVM runs. */
final class TlsFiles {
  private TlsFiles() {}

  /** Another text after each change of a file. */
  static String state(Settings settings) {
    StringBuilder state = new StringBuilder();
    for (String name : Arrays.asList(settings.caFile, settings.certFile, settings.keyFile)) {
      // Both are 0 where there is none.
      File file = new File(name);
      state.append(file.lastModified()).append(' ').append(file.length()).append('\n');
    }
    return state.toString();
  }

  /** What the files say now. */
  static ChannelCredentials credentials(Settings settings) throws IOException {
    if (!settings.tls) {
      return InsecureChannelCredentials.create();
    }
    try {
      TlsChannelCredentials.Builder builder = TlsChannelCredentials.newBuilder();
      if (!settings.caFile.isEmpty()) {
        try (InputStream authorities = HandedFiles.open(settings.caFile)) {
          builder.trustManager(authorities);
        }
      }
      if (!settings.certFile.isEmpty()) {
        builder.keyManager(new File(settings.certFile), new File(settings.keyFile));
      }
      return builder.build();
    } catch (IOException e) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "Cannot read a TLS file named by commitbridge.tls.*: " + e.getMessage(), e);
    }
  }
}

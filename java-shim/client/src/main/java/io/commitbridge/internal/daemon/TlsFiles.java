package io.commitbridge.internal.daemon;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.settings.Settings;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Locale;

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
        builder.trustManager(pem(settings.caFile, "CERTIFICATE"));
      }
      if (!settings.certFile.isEmpty()) {
        builder.keyManager(
            pem(settings.certFile, "CERTIFICATE"), pem(settings.keyFile, "PRIVATE KEY"));
      }
      return builder.build();
    } catch (IOException e) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "Cannot read a TLS file named by commitbridge.tls.*: " + e, e);
    }
  }

  /** gRPC's parsers fail on a byte order mark and on spaces at a line's end, and name no file. */
  private static InputStream pem(String file, String label) throws IOException {
    byte[] content =
        HandedFiles.isOne(file) ? HandedFiles.read(file) : Files.readAllBytes(Paths.get(file));
    String text = new String(content, StandardCharsets.UTF_8).replaceAll("(?m)^\ufeff|\\h+$", "");
    if (!text.contains(label + "-----")) {
      throw new IOException(file + " contains no PEM " + label.toLowerCase(Locale.ROOT));
    }
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
  }
}

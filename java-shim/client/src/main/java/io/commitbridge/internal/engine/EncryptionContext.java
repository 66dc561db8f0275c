package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Converts S3A's form of a KMS encryption context to the daemon's. */
final class EncryptionContext {
  private EncryptionContext() {}

  /** Turns {@code a=1, b=2} into {@code {"a":"1","b":"2"}}. An empty context stays empty. */
  static String toJson(String context) throws CommitbridgeException {
    Map<String, String> pairs = new TreeMap<>();
    for (String pair : context.trim().split("\\s*[,\n]\\s*")) {
      if (pair.isEmpty()) {
        continue;
      }
      String[] parts = pair.split("\\s*=\\s*");
      if (parts.length != 2 || parts[0].isEmpty()) {
        throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
            "fs.s3a.encryption.context is invalid. Write it as key=value, with commas between"
                + " the pairs");
      }
      pairs.put(parts[0], parts[1]);
    }
    return pairs.isEmpty() ? "" : pairs.entrySet().stream()
        .map(pair -> quote(pair.getKey()) + ":" + quote(pair.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  /** Escapes all but ASCII, because the JVM encodes environment variables by the locale. */
  private static String quote(String text) {
    StringBuilder json = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      boolean isPlain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
      json.append(isPlain ? String.valueOf(c) : String.format(Locale.ROOT, "\\u%04x", (int) c));
    }
    return json.append('"').toString();
  }
}

package io.commitbridge.internal.application;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;

/** What the application writes to, as configuration of its daemon. */
final class Roots {
  /** Neither quotes nor spaces: it goes into YAML. */
  private static final Pattern DESTINATION =
      Pattern.compile("s3[an]?://([a-zA-Z0-9._-]+)(/[^\\s\"\\\\]*)?");

  private Roots() {}

  /** Environment variables, without their prefix {@code COMMITBRIDGE_}. */
  static Map<String, String> of(Configuration conf) throws IOException {
    Collection<String> destinations = conf.getTrimmedStringCollection(ConfKeys.DAEMON_ROOTS);
    if (destinations.isEmpty()) {
      throw refused("The application's daemon has no roots that jobs may write to");
    }
    String staging = conf.getTrimmed(ConfKeys.DAEMON_STAGING, "");
    // The daemon validates the URI, and searches if there is none.
    String quoted = staging.isEmpty() ? "auto" : staging.replace("\\", "\\\\").replace("\"", "\\\"");
    Map<String, String> stores = new LinkedHashMap<>();
    Map<String, String> variables = new LinkedHashMap<>();
    List<String> roots = new ArrayList<>();
    for (String destination : destinations) {
      Matcher matcher = DESTINATION.matcher(destination);
      if (!matcher.matches()) {
        throw refused(ConfKeys.DAEMON_ROOTS + " has '" + destination + "', which is not an S3 URI");
      }
      String store = stores.computeIfAbsent(matcher.group(1), bucket -> "bucket" + stores.size());
      roots.add("{\"uri\":\"" + destination + "\",\"store\":\"" + store
          + "\",\"staging\":\"" + quoted + "\"}");
    }
    variables.put("ROOTS", "[" + String.join(",", roots) + "]");
    for (Map.Entry<String, String> store : stores.entrySet()) {
      S3aStore.of(store.getKey(), conf).forEach((key, value) ->
          variables.put("STORES_" + store.getValue().toUpperCase(Locale.ROOT) + "_" + key, value));
    }
    return variables;
  }

  private static CommitbridgeException refused(String problem) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, problem + ". Set "
        + ConfKeys.DAEMON_ROOTS + " to a comma-separated list of URIs such as s3a://lake/, or set "
        + ConfKeys.DAEMON_CONFIG + " to a daemon configuration file. In Spark, prefix these keys"
        + " with spark.hadoop.");
  }
}

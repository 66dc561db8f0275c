package io.commitbridge.internal.application;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.AccessWarnings;
import io.commitbridge.internal.engine.S3aBucket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;

/** What the application writes to, as configuration of its daemon. */
final class Roots {
  /** Neither quotes nor spaces: it goes into YAML. */
  private static final Pattern DESTINATION =
      Pattern.compile("s3[an]?://([a-zA-Z0-9._-]+)(/[^\\s\"\\\\]*)?");
  private static final String CREDENTIALS_FILE = "CREDENTIALS_FILE";

  private final String rootsJson;
  /** The name of each bucket's store. */
  private final Map<String, String> stores = new LinkedHashMap<>();
  private final Map<String, Map<String, String>> settingsByBucket = new HashMap<>();
  /** The buckets whose settings come from their FileSystem. */
  private final Set<String> opened = new HashSet<>();
  /** By bucket and endpoint, so that a running daemon never gets another server's credentials. */
  private final Map<String, ProvidedCredentials> provided = new HashMap<>();

  Roots(Configuration conf) throws IOException {
    Collection<String> destinations = conf.getTrimmedStringCollection(ConfKeys.DAEMON_ROOTS);
    if (destinations.isEmpty()) {
      throw refused("The application's daemon has no roots that jobs may write to");
    }
    String staging = conf.getTrimmed(ConfKeys.DAEMON_STAGING, "");
    // The daemon validates the URI, and searches if there is none.
    String quoted = staging.isEmpty() ? "auto" : staging.replace("\\", "\\\\").replace("\"", "\\\"");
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
    rootsJson = "[" + String.join(",", roots) + "]";
    update(Collections.emptyMap(), conf);
  }

  /**
   * Reads the buckets' settings again.
   *
   * @param ofFileSystems the configuration of the FileSystem of each bucket that is about to be used
   * @param ofOthers for buckets whose FileSystem was never seen, or null to leave them as they are
   */
  void update(Map<String, Configuration> ofFileSystems, Configuration ofOthers) throws IOException {
    opened.addAll(ofFileSystems.keySet());
    for (String bucket : stores.keySet()) {
      Configuration conf = opened.contains(bucket) ? ofFileSystems.get(bucket) : ofOthers;
      try {
        if (conf != null) {
          settingsByBucket.put(bucket, settingsOf(bucket, conf));
        }
      } catch (CommitbridgeException e) {
        // A write to this bucket refuses the setting itself. Reads and other buckets must go on.
        if (!settingsByBucket.containsKey(bucket)) {
          throw e;
        }
      }
    }
  }

  private Map<String, String> settingsOf(String bucket, Configuration conf) throws IOException {
    Map<String, String> store = S3aStore.of(bucket, conf);
    String id = bucket + " " + store.get("ENDPOINT");
    if (AccessWarnings.needsProviders(new S3aBucket(bucket, conf), System.getenv())
        && provided.computeIfAbsent(id, key -> new ProvidedCredentials(bucket))
            .follow(conf, opened.contains(bucket))) {
      // S3A has already assumed the role, if there is one.
      store.keySet().removeIf(key -> key.startsWith("CREDENTIALS_"));
      store.put(CREDENTIALS_FILE, id);
    }
    return store;
  }

  /** Returns those of the {@link #variables} that stand for a file, each with its source. */
  Map<String, ProvidedCredentials> credentialsIn(Map<String, String> variables) {
    Map<String, ProvidedCredentials> found = new HashMap<>();
    variables.forEach((name, id) -> {
      if (name.endsWith(CREDENTIALS_FILE)) {
        found.put(name, provided.get(id));
      }
    });
    return found;
  }

  void stop() {
    provided.values().forEach(ProvidedCredentials::stop);
    provided.clear();
  }

  /** Environment variables, without their prefix {@code COMMITBRIDGE_}. */
  Map<String, String> variables() {
    Map<String, String> variables = new LinkedHashMap<>();
    variables.put("ROOTS", rootsJson);
    stores.forEach((bucket, store) -> settingsByBucket.get(bucket).forEach((key, value) ->
        variables.put("STORES_" + store.toUpperCase(Locale.ROOT) + "_" + key, value)));
    return variables;
  }

  private static CommitbridgeException refused(String problem) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, problem + ". Set "
        + ConfKeys.DAEMON_ROOTS + " to a comma-separated list of URIs such as s3a://lake/, or set "
        + ConfKeys.DAEMON_CONFIG + " to a daemon configuration file. In Spark, prefix these keys"
        + " with spark.hadoop.");
  }
}

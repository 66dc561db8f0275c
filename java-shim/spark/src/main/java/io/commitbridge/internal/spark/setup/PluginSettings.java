package io.commitbridge.internal.spark.setup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;

/**
 * Notes which settings the plugin has added for its daemon. A program may copy its configuration
 * into a new session, in which they would name a daemon that has stopped.
 */
public final class PluginSettings {
  private static final String NOTE = "commitbridge.internal.plugin.";

  private PluginSettings() {}

  /** Returns the settings together with a note of each. */
  public static Map<String, String> noted(Map<String, String> settings) {
    Map<String, String> all = new LinkedHashMap<>(settings);
    settings.forEach((key, value) -> all.put(NOTE + key, value));
    return all;
  }

  /**
   * Returns the keys of the notes, and of the noted settings that the program has not changed.
   *
   * @param prefix what precedes every key in this configuration
   */
  public static List<String> keysIn(Configuration conf, String prefix) {
    List<String> keys = new ArrayList<>();
    conf.getPropsWithPrefix(prefix + NOTE).forEach((key, value) -> {
      keys.add(prefix + NOTE + key);
      if (value.equals(conf.get(prefix + key))) {
        keys.add(prefix + key);
      }
    });
    return keys;
  }
}

package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.SparkApplication;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keys with the prefix {@code spark.hadoop.} that were set in a running session. Spark takes the
 * prefix away only at its start; later such a key reaches nobody.
 */
public final class LateSettings {
  private static final String PREFIX = "spark.hadoop.";
  private static final Logger LOG = LoggerFactory.getLogger(LateSettings.class);

  private LateSettings() {}

  /**
   * One line for all of them.
   *
   * @param conf a write's, which has everything that its session has
   */
  public static void warn(Configuration conf) {
    List<String> found =
        of(conf, key -> SparkApplication.setting(key, conf.getClassLoader()));
    if (!found.isEmpty()) {
      LOG.warn("These keys have no effect, because they were set in a running session: {}. In a"
          + " session, set them without the prefix {}", String.join(", ", found), PREFIX);
    }
  }

  /** Whether the key, given without the prefix, is one of them. */
  public static boolean includes(String key, Configuration conf) {
    String value = conf.getRaw(PREFIX + key);
    return value != null
        && !value.trim().equals(SparkApplication.setting(PREFIX + key, conf.getClassLoader()));
  }

  static List<String> of(Configuration conf, UnaryOperator<String> atTheStart) {
    List<String> found = new ArrayList<>();
    for (String name : new TreeSet<>(conf.getPropsWithPrefix(PREFIX + "commitbridge.").keySet())) {
      String key = PREFIX + "commitbridge." + name;
      // The session's check and consistent reads look their keys up under this name.
      if (!key.equals(PREFIX + ConfKeys.SPARK_CHECK)
          && !key.equals(PREFIX + ConfKeys.SPARK_CONSISTENT_READS)
          && !conf.getRaw(key).trim().equals(atTheStart.apply(key))) {
        found.add(key);
      }
    }
    found.removeAll(PluginSettings.keysIn(conf, PREFIX));
    return found;
  }
}

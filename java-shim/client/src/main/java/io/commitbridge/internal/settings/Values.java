package io.commitbridge.internal.settings;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;

/**
 * Values of Hadoop's configuration, or a sentence that names key, value and what is allowed, which
 * Hadoop's own errors don't. Unchecked, as those are, since constructors read them.
 */
public final class Values {
  private Values() {}

  static long milliseconds(Configuration conf, String key, String defaultValue) {
    String allowed = "a duration such as 500ms, 30s, 2m or 1h";
    try {
      long value = conf.getTimeDuration(key, defaultValue, TimeUnit.MILLISECONDS);
      return atLeast(0, value, conf, key, allowed);
    } catch (NumberFormatException e) {
      throw refused(conf, key, allowed);
    }
  }

  static long bytes(Configuration conf, String key, long defaultValue) {
    String allowed = "a size such as 512, 16k or 1m";
    try {
      return atLeast(0, conf.getLongBytes(key, defaultValue), conf, key, allowed);
    } catch (IllegalArgumentException e) {
      throw refused(conf, key, allowed);
    }
  }

  static int count(Configuration conf, String key, int defaultValue) {
    String allowed = "a whole number of at least 1";
    try {
      return (int) atLeast(1, conf.getInt(key, defaultValue), conf, key, allowed);
    } catch (NumberFormatException e) {
      throw refused(conf, key, allowed);
    }
  }

  /** Hadoop takes what it doesn't know for the default: a "yes" would turn TLS off. */
  public static boolean flag(Configuration conf, String key, boolean defaultValue) {
    return oneOf(conf, key, Boolean.toString(defaultValue), "true", "false").equals("true");
  }

  /** One of the words, whatever case it's written in. */
  public static String oneOf(Configuration conf, String key, String defaultValue, String... words) {
    String value = conf.getTrimmed(key, "").toLowerCase(Locale.ROOT);
    List<String> allowed = Arrays.asList(words);
    if (!value.isEmpty() && !allowed.contains(value)) {
      throw refused(conf, key, String.join(" or ", allowed));
    }
    return value.isEmpty() ? defaultValue : value;
  }

  private static long atLeast(
      long least, long value, Configuration conf, String key, String allowed) {
    if (value < least) {
      throw refused(conf, key, allowed);
    }
    return value;
  }

  private static IllegalArgumentException refused(Configuration conf, String key, String allowed) {
    return new IllegalArgumentException(
        key + " is '" + conf.get(key) + "': it must be " + allowed);
  }
}

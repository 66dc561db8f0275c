package io.commitbridge.internal.engine;

import java.lang.reflect.Field;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the keys of a configuration come from. Hadoop serialises that as a gzip stream for each key,
 * and every task of Spark's unzips a thousand of them, nearly all of which name a file of defaults.
 */
public final class PropertySources {
  private static final Logger LOG = LoggerFactory.getLogger(PropertySources.class);

  private PropertySources() {}

  /**
   * Takes the sources of keys that nobody has set out of one write's own configuration. All values
   * stay. Hadoop has no method for it; with a Hadoop that keeps them otherwise they stay too.
   */
  public static void dropThoseOfDefaults(Configuration conf) {
    try {
      Field field = Configuration.class.getDeclaredField("updatingResource");
      field.setAccessible(true);
      Map<?, ?> sources = (Map<?, ?>) field.get(conf);
      if (sources != null) {
        sources.values().removeIf(names -> isDefault((String[]) names));
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.debug("Could not remove the property sources of Hadoop's defaults, so tasks receive a"
          + " larger configuration: error={}", e.toString());
    }
  }

  private static boolean isDefault(String[] names) {
    return names.length == 1 && names[0].endsWith("-default.xml");
  }
}

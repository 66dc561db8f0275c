package io.commitbridge.internal.settings;

import java.util.Map;
import org.apache.hadoop.conf.Configuration;

/** Copies a job's configuration for an object that outlives the job. */
public final class DetachedConf {
  private DetachedConf() {}

  /**
   * Returns a copy that does not depend on the job's class loader, which Flink closes when the job
   * ends. Hadoop reloads every ordinary Configuration through its class loader whenever any code in
   * the JVM adds a default resource.
   */
  public static Configuration of(Configuration conf) {
    Configuration copy = new Configuration(false);
    copy.setClassLoader(DetachedConf.class.getClassLoader());
    for (Map.Entry<String, String> entry : conf) {
      copy.set(entry.getKey(), entry.getValue());
    }
    return copy;
  }
}

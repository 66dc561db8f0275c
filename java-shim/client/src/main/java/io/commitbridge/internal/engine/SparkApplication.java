package io.commitbridge.internal.engine;

import java.lang.reflect.Method;
import org.apache.hadoop.conf.Configuration;

/**
 * What the Spark application that this JVM belongs to was started with. Driver and executors both
 * have it in SparkEnv; it's read by reflection, since committers run without Spark too.
 */
public final class SparkApplication {
  private static final String ID = "spark.app.id";

  private SparkApplication() {}

  /** The id, or an empty text outside Spark, which doesn't copy it into Hadoop's configuration. */
  public static String id(Configuration conf) {
    String configured = conf.getTrimmed(ID, "");
    return configured.isEmpty() ? setting(ID, conf.getClassLoader()) : configured;
  }

  /** The value of a key at the start, or an empty text where it had none, and outside Spark. */
  public static String setting(String key, ClassLoader loader) {
    try {
      Class<?> type = Class.forName("org.apache.spark.SparkEnv", false, loader);
      Object env = type.getMethod("get").invoke(null);
      if (env == null) {
        return "";
      }
      Object sparkConf = type.getMethod("conf").invoke(env);
      Method get = sparkConf.getClass().getMethod("get", String.class, String.class);
      return String.valueOf(get.invoke(sparkConf, key, "")).trim();
    } catch (ReflectiveOperationException | LinkageError e) {
      return "";
    }
  }
}

package io.commitbridge.internal.engine;

import java.io.File;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.hadoop.util.StringUtils;

/** Finds the directories that the engine gives its tasks for temporary data. */
public final class LocalDirectories {
  private LocalDirectories() {}

  /**
   * Returns the configured directories, or else Spark's, the YARN container's or the JVM's.
   *
   * @param configured comma-separated paths; may be empty
   */
  public static List<File> find(String configured, Map<String, String> environment) {
    List<File> found = split(configured);
    if (found.isEmpty()) {
      found = Arrays.asList(ofSpark());
    }
    if (found.isEmpty()) {
      found = split(environment.getOrDefault("LOCAL_DIRS", ""));
    }
    return found.isEmpty() ? Arrays.asList(new File(System.getProperty("java.io.tmpdir"))) : found;
  }

  private static List<File> split(String paths) {
    return StringUtils.getTrimmedStringCollection(paths).stream().map(File::new)
        .collect(Collectors.toList());
  }

  /** Asks Spark itself, because each cluster manager overrides spark.local.dir in its own way. */
  private static File[] ofSpark() {
    try {
      Object value = Class.forName("org.apache.spark.SparkEnv").getMethod("get").invoke(null);
      if (value == null) {
        return new File[0];
      }
      for (String getter : Arrays.asList("blockManager", "diskBlockManager", "localDirs")) {
        value = value.getClass().getMethod(getter).invoke(value);
      }
      return (File[]) value;
    } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
      return new File[0];
    }
  }
}

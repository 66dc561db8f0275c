package io.commitbridge.internal.spark.setup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.testing.OnTable;
import java.nio.file.Files;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class CheckpointManagerTest extends OnTable {
  private static final String KEY = "spark.sql.streaming.checkpointFileManagerClass";

  /** Like the class loader of a ForkJoinPool's thread, if the jar comes from {@code --jars}. */
  private static final class WithoutJar extends ClassLoader {
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith("io.commitbridge.")) {
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }

  @Test
  void threadWithoutTheJarReadsSinkBesideStream() throws Exception {
    put("unlogged.csv", 1);
    Files.createDirectory(directory.resolve("_spark_metadata"));
    Files.writeString(directory.resolve("_spark_metadata/0"), "v1");
    spark.readStream().format("rate").load();
    assertTrue(spark.conf().get(KEY).endsWith("LogFileManager"));

    FutureTask<Integer> files = new FutureTask<>(() -> read().inputFiles().length);
    Thread thread = new Thread(files);
    thread.setContextClassLoader(new WithoutJar());
    thread.start();
    assertEquals(0, files.get());
    spark.readStream().format("rate").load();
    assertFalse(spark.conf().contains(KEY));
  }
}

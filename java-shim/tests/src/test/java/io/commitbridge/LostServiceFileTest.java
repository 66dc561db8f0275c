package io.commitbridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Collections;
import java.util.Enumeration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.junit.jupiter.api.Test;

/** The committer in a repackaged jar that no longer registers the support for Spark. */
class LostServiceFileTest extends Fixture {
  private static final ClassLoader REPACKAGED = new URLClassLoader(
      new URL[] {moduleOf(ConfKeys.class), moduleOf(BridgeOutputCommitter.class)}) {
    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith("io.commitbridge.") || name.contains(".proto.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
      return name.endsWith(".QueryEngine")
          ? Collections.emptyEnumeration() : super.getResources(name);
    }
  };

  private static URL moduleOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  private FileOutputCommitter repackagedCommitter() throws ReflectiveOperationException {
    conf.setClassLoader(REPACKAGED);
    conf.setBoolean("fs.commitbridge.impl.disable.cache", true);
    return (FileOutputCommitter) REPACKAGED.loadClass(BridgeOutputCommitter.class.getName())
        .getConstructor(Path.class, TaskAttemptContext.class).newInstance(DESTINATION, task(0, 0));
  }

  @Test
  void refusesASparkJob() {
    conf.set("spark.app.id", "application-1");
    Exception error = assertThrows(IOException.class, () -> repackagedCommitter().setupJob(job()));
    assertTrue(error.getMessage().contains("META-INF/services/"), error.getMessage());
    assertEquals(Collections.emptyList(), daemon.calls(SetupJobRequest.class));
  }
}

package io.commitbridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.OpenFileRequest;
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

/** The Hadoop committer in a jar from which the Spark part and the plugin were removed. */
class CommitterAloneTest extends Fixture {
  private static final ClassLoader REDUCED_JAR = new URLClassLoader(
      new URL[] {ConfKeys.class.getProtectionDomain().getCodeSource().getLocation()}) {
    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith("io.commitbridge.") || name.contains(".proto.")) {
        return super.loadClass(name, resolve);
      }
      if (Part.of(name).compareTo(Part.COMMITTER) > 0) {
        throw new AssertionError("The committer loads " + name);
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

  private FileOutputCommitter reducedCommitter() throws ReflectiveOperationException {
    conf.setClassLoader(REDUCED_JAR);
    conf.setBoolean("fs.commitbridge.impl.disable.cache", true);
    return (FileOutputCommitter) REDUCED_JAR.loadClass(BridgeOutputCommitter.class.getName())
        .getConstructor(Path.class, TaskAttemptContext.class).newInstance(DESTINATION, task(0, 0));
  }

  @Test
  void commitsAJob() throws Exception {
    conf.set(ConfKeys.INLINE_LIMIT, "0");
    FileOutputCommitter committer = reducedCommitter();
    committer.setupJob(job());
    committer.setupTask(task(0, 0));
    write(committer.getWorkPath(), "part-0", bytes(100));
    committer.commitTask(task(0, 0));
    committer.commitJob(job());
    assertEquals(1, daemon.calls(OpenFileRequest.class).size());
    assertEquals(1, daemon.calls(CommitJobRequest.class).size());
  }

  @Test
  void refusesASparkJob() {
    conf.set("spark.app.id", "application-1");
    Exception error = assertThrows(IOException.class, () -> reducedCommitter().setupJob(job()));
    assertTrue(error.getMessage().contains("META-INF/services/"), error.getMessage());
    assertEquals(Collections.emptyList(), daemon.calls(SetupJobRequest.class));
  }
}

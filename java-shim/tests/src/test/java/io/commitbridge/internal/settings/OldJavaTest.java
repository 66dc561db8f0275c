package io.commitbridge.internal.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;

/** A class loader without the JDK's extended socket options stands for Java 8 before update 261. */
class OldJavaTest {
  private final Configuration conf = new Configuration(false);

  private String dataPlanesOnOldJava() throws Exception {
    URL[] jar = {Settings.class.getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader old = new URLClassLoader(jar, getClass().getClassLoader()) {
      @Override
      protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.startsWith("jdk.net.")) {
          throw new ClassNotFoundException(name);
        }
        return name.startsWith(Settings.class.getPackage().getName())
            ? findClass(name) : super.loadClass(name, resolve);
      }
    }) {
      Class<?> type = old.loadClass(Settings.class.getName());
      Object settings = type.getConstructor(Configuration.class).newInstance(conf);
      assertEquals(new Settings(conf).hash(), type.getMethod("hash").invoke(settings));
      return type.getField("dataPlanes").get(settings).toString();
    }
  }

  @Test
  void sendsPartsThroughTheDaemon() throws Exception {
    assertEquals("[DATA_PLANE_STREAM]", dataPlanesOnOldJava());
  }

  @Test
  void namesTheMinimumIfDirectUploadsAreRequired() {
    conf.set(ConfKeys.DATA_PLANE, "direct");
    Throwable error = assertThrows(InvocationTargetException.class, this::dataPlanesOnOldJava);
    assertTrue(error.getCause().getMessage().contains("update 261"));
  }
}

package io.commitbridge.internal.upload;

import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;

/** Two questions about Hadoop's cache of FileSystems for which Hadoop has no method. */
final class FileSystemCache {
  /** Hadoop asks a configuration for a class only after it has missed its cache. */
  private static final Configuration PROBE = new Configuration(false) {
    @Override
    public Class<?> getClass(String name, Class<?> defaultValue) {
      throw new Miss();
    }
  };

  private FileSystemCache() {}

  /** Returns the current user's cached FileSystem for the URI, or null. */
  static FileSystem find(URI name) throws IOException {
    try {
      return FileSystem.get(name, PROBE);
    } catch (Miss e) {
      return null;
    }
  }

  /**
   * Whether the caller asked for a FileSystem of its own, perhaps with other credentials. Hadoop
   * does not tell a FileSystem which of its factory methods was called.
   */
  static boolean isInNewInstance() {
    return mayBeInCache() && Arrays.stream(new Throwable().getStackTrace()).anyMatch(call ->
        call.getClassName().equals(FileSystem.class.getName())
            && call.getMethodName().equals("newInstance"));
  }

  /**
   * The names of the calling methods cost more than the rest of FileSystem.get, and their classes
   * do not. newInstance goes through the cache, and get does not if the cache is disabled.
   */
  private static boolean mayBeInCache() {
    try {
      return new CallingClasses().include("org.apache.hadoop.fs.FileSystem$Cache");
    } catch (SecurityException | LinkageError e) {
      return true;
    }
  }

  /** Java 8 has no StackWalker. This class is never installed as a security manager. */
  private static final class CallingClasses extends SecurityManager {
    boolean include(String name) {
      return Arrays.stream(getClassContext()).anyMatch(type -> type.getName().equals(name));
    }
  }

  private static final class Miss extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }
}

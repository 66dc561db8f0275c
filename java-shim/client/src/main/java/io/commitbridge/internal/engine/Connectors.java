package io.commitbridge.internal.engine;

import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;

/** Finds the FileSystem class of a scheme, without creating it. */
public final class Connectors {
  private Connectors() {}

  /** Returns the name of that class, or null if the scheme has none. The jar's wrapper is none. */
  public static String classOf(String scheme, Configuration conf) {
    String key = "fs." + scheme + ".impl";
    String name = conf.getTrimmed(key);
    if (name != null && name.endsWith(".upload.DestinationFileSystem")) {
      name = conf.getTrimmed(Mounts.WRAPPED + key);
    }
    try {
      return name != null ? name : FileSystem.getFileSystemClass(scheme, null).getName();
    } catch (IOException e) {
      return null;
    }
  }
}

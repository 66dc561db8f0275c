package io.commitbridge.internal.spark.buckets;

import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.Path;

/**
 * The FileSystem of a table that also answers for paths in other buckets. Before a static overwrite
 * Spark asks the table's own whether each partition is there, wherever that lies, and a bucket's
 * FileSystem refuses another's paths ("Wrong FS"). Only the driver sees it, until setupJob.
 */
public final class AnyBucketFileSystem extends FilterFileSystem {
  /** The end of the keys that keep what was set before. */
  private static final String BEFORE = ".before-commitbridge";

  /** Hadoop makes it, by reflection, and calls initialize. */
  public AnyBucketFileSystem() {}

  /** What a write's configuration must have so that its FileSystem is one of these. */
  static void choose(String scheme, Configuration conf, Map<String, String> options) {
    String impl = "fs." + scheme + ".impl";
    String cache = impl + ".disable.cache";
    options.put(impl + BEFORE, conf.get(impl, ""));
    options.put(cache + BEFORE, conf.get(cache, ""));
    options.put(impl, AnyBucketFileSystem.class.getName());
    options.put(cache, "true");
  }

  /** Takes the choice back. */
  public static void forget(Configuration conf) {
    for (String key : conf.getValByRegex("^fs\\..*" + BEFORE.replace(".", "\\.") + "$").keySet()) {
      String before = conf.get(key);
      String own = key.substring(0, key.length() - BEFORE.length());
      conf.unset(key);
      if (before.isEmpty()) {
        conf.unset(own);
      } else {
        conf.set(own, before);
      }
    }
  }

  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    Configuration own = new Configuration(conf);
    forget(own);
    fs = FileSystem.get(name, own);
    super.initialize(name, own);
  }

  @Override
  public String getScheme() {
    return fs.getScheme();
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return path.getFileSystem(getConf()).getFileStatus(path);
  }

  /** Hadoop's cache has the other one, for everybody. */
  @Override
  public void close() {}
}

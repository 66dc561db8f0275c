package io.commitbridge.internal.engine;

import java.util.Locale;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** The settings with which a connector lists other files or sizes than the store has. */
public final class ListingSettings {
  private ListingSettings() {}

  /** Client-side encryption hides files and padding, and S3A can skip archived objects. */
  public static boolean alterListing(Path path, Configuration conf) {
    if (!String.valueOf(path.toUri().getScheme()).startsWith("s3")) {
      return false;
    }
    Map<String, String> emrfs = new Emrfs(path, conf).settings();
    String ofBucket = "bucket." + path.toUri().getAuthority() + ".cse.enabled";
    return conf.getBoolean("fs.s3.cse.enabled", false)
        || conf.getBoolean("fs.s3." + ofBucket, false)
        || Boolean.parseBoolean(
            emrfs.getOrDefault(ofBucket, emrfs.getOrDefault("cse.enabled", "")).trim())
        || get(path, conf, "encryption.algorithm").startsWith("CSE")
        || get(path, conf, "server-side-encryption-algorithm").startsWith("CSE")
        || !get(path, conf, "glacier.read.restored.objects").matches("|READ_ALL");
  }

  /** Every query calls this, and {@link S3aBucket} would copy the configuration. */
  private static String get(Path path, Configuration conf, String name) {
    String ofBucket = "fs.s3a.bucket." + path.toUri().getAuthority() + "." + name;
    return conf.getTrimmed(ofBucket, conf.getTrimmed("fs.s3a." + name, ""))
        .toUpperCase(Locale.ROOT);
  }
}

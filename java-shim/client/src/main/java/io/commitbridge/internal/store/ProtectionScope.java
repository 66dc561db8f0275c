package io.commitbridge.internal.store;

import io.commitbridge.internal.engine.Emrfs;
import io.commitbridge.internal.engine.ProtectionSettings;
import io.commitbridge.proto.v1.Protection;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/**
 * The buckets that get a job's protection, which are those with the settings of its table. The
 * driver does not know where partitions are, so it and the tasks derive this from the settings.
 */
final class ProtectionScope {
  private static final Pattern OF_BUCKET = Pattern.compile("bucket\\.([\\w.-]+?)\\.(fs\\.s3a\\.)?"
      + "(server-side-(data-)?encryption.*|encryption\\.(algorithm|key|context)|acl\\.default"
      + "|enableServerSideEncryption|serverSideEncryption.*|cse\\.enabled|canned\\.acl"
      + "|security\\.credential\\.provider\\.path)");
  /** No bucket has this name, so it gets the settings for all buckets. */
  private static final String ANY_BUCKET = "-";

  private final Path table;
  private final String tableBucket;
  private final Configuration conf;
  private final Protection ofTable;
  private final boolean includesByDefault;
  private final Set<String> exceptions = new TreeSet<>();

  ProtectionScope(Path table, Configuration conf) throws IOException {
    this.table = table;
    this.conf = conf;
    tableBucket = ProtectionSettings.bucketOf(table);
    ofTable = ProtectionSettings.of(table, conf);
    includesByDefault = isLikeTable(ANY_BUCKET);
    String connector = "oss".equalsIgnoreCase(table.toUri().getScheme()) ? "oss" : "s3a";
    Set<String> keys = new TreeSet<>(conf.getPropsWithPrefix("fs." + connector + ".").keySet());
    keys.addAll(new Emrfs(table, conf).settings().keySet());
    for (String key : keys) {
      Matcher matcher = OF_BUCKET.matcher(key);
      if (matcher.matches()) {
        exceptions.add(matcher.group(1));
      }
    }
    exceptions.remove(tableBucket);
    exceptions.removeIf(bucket -> isLikeTable(bucket) == includesByDefault);
  }

  boolean includes(Path partition) {
    String bucket = ProtectionSettings.bucketOf(partition);
    return bucket.equals(tableBucket)
        || includesByDefault != exceptions.contains(bucket);
  }

  Protection.Builder limit(Protection.Builder protection) {
    return includesByDefault ? protection.addAllExceptBuckets(exceptions)
        : protection.setOnlyBucket(tableBucket).addAllAlsoBuckets(exceptions);
  }

  private boolean isLikeTable(String bucket) {
    try {
      return ProtectionSettings.of(new Path(table.toUri().getScheme(), bucket, "/"), conf)
          .equals(ofTable);
    } catch (IOException e) {
      // Only a task that writes to this bucket must fail, and it reads the settings itself.
      return false;
    }
  }
}

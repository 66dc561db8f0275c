package io.commitbridge.internal.engine;

import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns about settings of S3A that a job does not apply. None is in {@link ProtectionSettings}. */
public final class S3aSettings {
  private static final Logger LOG = LoggerFactory.getLogger(S3aSettings.class);
  private static final Set<String> SAID = ConcurrentHashMap.newKeySet();
  private static final String UNSUPPORTED = "not supported";
  /** The name of each setting below {@code fs.s3a.}, with the daemon's key in its place. */
  private static final Map<String, String> ANSWERS = new LinkedHashMap<>();

  static {
    ANSWERS.put("create.storage.class", "stores.NAME.storageClass");
    ANSWERS.put("requester.pays.enabled", "stores.NAME.requesterPays");
    ANSWERS.put("object.content.encoding", ConfKeys.OBJECT_CONTENT_ENCODING);
    for (String name : new String[] {"create.checksum.algorithm",
        "accesspoint.arn", "endpoint.fips", "proxy.ssl.enabled", "assumed.role.policy"}) {
      ANSWERS.put(name, UNSUPPORTED);
    }
  }

  private S3aSettings() {}

  /** Names those that are set for a destination, once in the life of a JVM. */
  public static void warn(Path destination, Configuration conf) throws IOException {
    List<String> found = of(destination, conf);
    if (!found.isEmpty() && SAID.add(found.toString())) {
      LOG.warn("These S3A settings do not apply to files that Commitbridge writes. Set the"
          + " keys in parentheses instead: {}", String.join(", ", found));
    }
    String bucket = destination.toUri().getAuthority();
    if (purges(destination, conf) && SAID.add("purge of " + bucket)) {
      LOG.warn("fs.s3a.multipart.purge is true, so every S3A client that opens the bucket {} aborts"
          + " uploads older than fs.s3a.multipart.purge.age, including those of running jobs. Set"
          + " it to false, and use a bucket lifecycle rule to abort abandoned uploads", bucket);
    }
  }

  /** Whether S3A aborts the uploads below a directory when it deletes that directory. */
  public static boolean abortsUploadsOnDelete(Path directory, Configuration conf)
      throws IOException {
    return directory.toUri().getScheme().startsWith("s3")
        && new S3aBucket(directory.toUri().getAuthority(), conf)
            .flag("directory.operations.purge.uploads", false);
  }

  static boolean purges(Path destination, Configuration conf) {
    String ofBucket = "fs.s3a.bucket." + destination.toUri().getAuthority() + ".multipart.purge";
    return "s3a".equals(destination.toUri().getScheme())
        && conf.getBoolean(ofBucket, conf.getBoolean("fs.s3a.multipart.purge", false));
  }

  /** The keys that the daemon does not apply. Values are left out, because they may be secret. */
  static List<String> of(Path destination, Configuration conf) throws IOException {
    List<String> found = new ArrayList<>();
    if (!"s3a".equals(destination.toUri().getScheme())) {
      return found;
    }
    String bucket = destination.toUri().getAuthority();
    S3aBucket ofJob = new S3aBucket(bucket, conf);
    boolean isPassedOn = conf.getBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, false);
    for (Map.Entry<String, String> answer : ANSWERS.entrySet()) {
      String value = ofJob.value(answer.getKey());
      // Hadoop's own defaults have some as false.
      boolean isSet = !value.matches("(?i)|false|none");
      if (isSet && !(isPassedOn && answer.getValue().startsWith("stores."))) {
        found.add(ofJob.key(answer.getKey()) + " (" + answer.getValue() + ")");
      }
    }
    return found;
  }
}

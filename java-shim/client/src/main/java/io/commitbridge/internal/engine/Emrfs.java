package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.VersionInfo;
import org.apache.hadoop.util.VersionUtil;

/**
 * The encryption and ACL keys of EMRFS, below {@code fs.s3.}. EMRFS applies them, and so does the
 * S3A of EMR 7.10 and later where S3A's own keys are not set. Apache's S3A ignores them. See
 * https://docs.aws.amazon.com/emr/latest/ReleaseGuide/emr-s3a-migrate.html
 */
public final class Emrfs {
  private static final String PREFIX = "fs.s3.";
  private static final String HADOOP_OF_EMR_7_10 = "3.4.1-amzn-2";
  private static final String[] IDENTITY_KEYS = {"authorization.roleMapping",
    "credentialsResolverClass", "customAWSCredentialsProvider", "awsAccessKeyId"};

  private final boolean isConnector;
  private final Map<String, String> settings = new HashMap<>();
  private final String bucket;
  private final Configuration conf;

  /** Reads the keys that the connector of a qualified path would read. */
  public Emrfs(Path path, Configuration conf) {
    this(path, conf, VersionInfo.getVersion());
  }

  Emrfs(Path path, Configuration conf, String hadoopVersion) {
    this.conf = conf;
    bucket = String.valueOf(path.toUri().getAuthority());
    String scheme = path.toUri().getScheme();
    isConnector = String.valueOf(Connectors.classOf(scheme, conf)).startsWith("com.amazon.ws.emr.");
    if (isConnector || scheme.startsWith("s3") && s3aReadsKeys(hadoopVersion)
        && conf.getBoolean("fs.s3a.emrfs.compatibility.enable", true)) {
      // The connector loads this file itself, so a job's configuration may lack its keys.
      Configuration site = new Configuration(false);
      site.setClassLoader(conf.getClassLoader());
      site.addResource("emrfs-site.xml");
      settings.putAll(site.getPropsWithPrefix(PREFIX));
      settings.putAll(conf.getPropsWithPrefix(PREFIX));
    }
  }

  static boolean s3aReadsKeys(String hadoopVersion) {
    return hadoopVersion.contains("-amzn-")
        && VersionUtil.compareVersions(hadoopVersion, HADOOP_OF_EMR_7_10) >= 0;
  }

  /** The keys that apply, without their prefix. There are none outside EMR. */
  public Map<String, String> settings() {
    return settings;
  }

  /** The plugin can pass on only the credentials of S3A's own settings. */
  void refuseOwnIdentity() throws CommitbridgeException {
    for (String name : IDENTITY_KEYS) {
      if (!value(name).isEmpty()) {
        throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The write to "
            + bucket + " did not start, because the application's daemon cannot follow " + PREFIX
            + name + ", and would write as another identity than Spark. Set"
            + " stores.NAME.credentials in a file, and name it in " + ConfKeys.DAEMON_CONFIG);
      }
    }
  }

  /** Returns the bucket's settings, in which S3A's keys stand for those of EMRFS. */
  S3aBucket asS3a() throws IOException {
    S3aBucket own = new S3aBucket(bucket, conf);
    if (settings.isEmpty()) {
      return own;
    }
    Map<String, String> mapped = new HashMap<>();
    String key = value("serverSideEncryption.kms.keyId");
    if (isConnector || own.encryptionAlgorithm().isEmpty()) {
      if (Boolean.parseBoolean(value("cse.enabled"))) {
        throw ProtectionSettings.refused(PREFIX + "cse.enabled is true", bucket);
      }
      if (Boolean.parseBoolean(value("enableServerSideEncryption"))) {
        boolean usesKms = !key.isEmpty() || !isConnector && !own.encryptionKey().isEmpty()
            || value("serverSideEncryptionAlgorithm").equals("aws:kms");
        mapped.put("encryption.algorithm", usesKms ? "SSE-KMS" : "AES256");
      }
    }
    if (isConnector || own.encryptionKey().isEmpty()) {
      mapped.put("encryption.key", key);
    }
    if (isConnector || own.encryptionContext().isEmpty()) {
      mapped.put("encryption.context", value("serverSideEncryption.kms.customEncryptionContext"));
    }
    if (isConnector || own.value("acl.default").isEmpty()) {
      mapped.put("acl.default", value("canned.acl"));
    }
    mapped.values().removeIf(String::isEmpty);
    Configuration copy = new Configuration(conf);
    mapped.forEach((name, value) -> copy.set("fs.s3a.bucket." + bucket + "." + name, value));
    return new S3aBucket(bucket, copy);
  }

  private String value(String name) {
    return settings.getOrDefault("bucket." + bucket + "." + name, settings.getOrDefault(name, ""))
        .trim();
  }
}

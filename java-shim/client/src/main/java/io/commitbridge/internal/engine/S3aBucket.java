package io.commitbridge.internal.engine;

import java.io.IOException;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.alias.CredentialProviderFactory;

/**
 * The settings of one bucket, as S3A resolves them. Names are given without {@code fs.s3a.}. If
 * {@link S3aLibrary} has no answer, as under EMRFS, a value is read from its {@link #key}.
 */
public final class S3aBucket {
  static final String[] ALGORITHM = {"encryption.algorithm", "server-side-encryption-algorithm"};
  private static final String PREFIX = "fs.s3a.";

  private final String bucket;
  private final String bucketPrefix;
  private final Configuration conf;

  /** Reads the settings of {@code bucket} from {@code source}, which is not changed. */
  public S3aBucket(String bucket, Configuration source) {
    this.bucket = bucket;
    bucketPrefix = PREFIX + "bucket." + bucket + ".";
    conf = new CachedKeystores(
        S3aLibrary.forBucket(bucket, source).orElse(source), withOwnKeystores(source));
  }

  /** Returns the value of a setting, or an empty string if it is not set. */
  public String value(String name) throws IOException {
    return orRead(
        isSecret(name) ? S3aLibrary.secret(bucket, conf, PREFIX + name) : Optional.empty(), name);
  }

  /** Reads a boolean as Hadoop does: in any case, and with the default for any other word. */
  public boolean flag(String name, boolean defaultValue) throws IOException {
    String key = key(name);
    return key == null ? defaultValue : conf.getBoolean(key, defaultValue);
  }

  /** Whether S3A uses its credentials only to assume a role. */
  public boolean assumesRole() throws IOException {
    return value("aws.credentials.provider").contains("AssumedRoleCredentialProvider")
        && !value("assumed.role.arn").isEmpty();
  }

  /** The name of the setting that lists the providers of the credentials that S3A starts with. */
  public String providersName() throws IOException {
    return assumesRole() ? "assumed.role.credentials.provider" : "aws.credentials.provider";
  }

  String encryptionAlgorithm() throws IOException {
    return orRead(S3aLibrary.encryption(bucket, conf, "getEncryptionAlgorithm"), ALGORITHM);
  }

  String encryptionKey() throws IOException {
    return orRead(S3aLibrary.encryption(bucket, conf, "getEncryptionKey"),
        "encryption.key", "server-side-encryption.key");
  }

  String encryptionContext() throws IOException {
    return orRead(S3aLibrary.encryptionContext(bucket, conf), "encryption.context");
  }

  /**
   * Returns the key that holds a setting, or null if the setting is not set.
   *
   * @param names the current name before deprecated ones
   */
  String key(String... names) throws IOException {
    for (String name : names) {
      String longKey = bucketPrefix + PREFIX + name;
      if (isSecret(name) && !read(longKey).orElse("").isEmpty()) {
        return longKey;
      }
      // An empty value switches the common setting off for this bucket.
      if (read(bucketPrefix + name).isPresent()) {
        return bucketPrefix + name;
      }
    }
    for (String name : names) {
      if (!read(PREFIX + name).orElse("").isEmpty()) {
        return PREFIX + name;
      }
    }
    return null;
  }

  private String orRead(Optional<String> ofS3a, String... names) throws IOException {
    if (ofS3a.isPresent()) {
      return ofS3a.get();
    }
    String key = key(names);
    return key == null ? "" : read(key).orElse("");
  }

  private Optional<String> read(String key) throws IOException {
    return isSecret(key)
        ? Optional.ofNullable(conf.getPassword(key)).map(secret -> new String(secret).trim())
        : Optional.ofNullable(conf.getTrimmed(key));
  }

  private Configuration withOwnKeystores(Configuration source) {
    String name = "security.credential.provider.path";
    String own = source.getTrimmed(bucketPrefix + name, source.getTrimmed(PREFIX + name, ""));
    if (own.isEmpty()) {
      return source;
    }
    String key = CredentialProviderFactory.CREDENTIAL_PROVIDER_PATH;
    String common = source.getTrimmed(key, "");
    Configuration copy = new Configuration(source);
    copy.set(key, common.isEmpty() ? own : own + "," + common);
    return copy;
  }

  /** S3A also looks for these settings in Hadoop's credential providers. */
  private static boolean isSecret(String key) {
    return key.matches(".*(encryption[.-](algorithm|context)|\\.key|session\\.token"
        + "|proxy\\.(username|password))");
  }
}

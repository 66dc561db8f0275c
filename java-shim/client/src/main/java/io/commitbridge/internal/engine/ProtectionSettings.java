package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.Protection;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.fs.permission.FsPermission;

/**
 * Reads the encryption and the ACL that a path's own connector would give a new file. It refuses
 * what the protocol cannot express. docs/reference/connector-settings.md lists every setting.
 */
public final class ProtectionSettings {
  private static final String GCS_HEADERS = "fs.gs.storage.http.headers.";
  private static final Pattern PROTECTING_HEADER = Pattern.compile(
      "x-(amz|goog)-(server-side-encryption|encryption|acl|grant|object-lock|expected-bucket)",
      Pattern.CASE_INSENSITIVE);
  private static final List<String> ABFS_KEYS = Arrays.asList(
      "fs.azure.encryption.encoded.client-provided-key",
      "fs.azure.encryption.context.provider.type",
      "fs.azure.client-provided-encryption-key");

  private ProtectionSettings() {}

  /** Returns the default instance if the configuration asks for nothing. */
  public static Protection of(Path path, Configuration conf) throws IOException {
    String bucket = String.valueOf(path.toUri().getAuthority());
    refuseUnknownKeys(path, conf);
    switch (path.toUri().getScheme().toLowerCase(Locale.ROOT)) {
      case "s3":
      case "s3a":
      case "s3n":
        S3aBucket settings = new Emrfs(path, conf).asS3a();
        if (PROTECTING_HEADER.matcher(settings.value("client.s3.custom.headers")).find()) {
          throw refused(settings.key("client.s3.custom.headers") + " protects files", bucket);
        }
        return ofS3a(bucket, settings);
      case "oss":
        return new OssBucket(bucket, conf).protection();
      case "gs":
        return ofGcs(bucket, conf);
      case "abfs":
      case "abfss":
        refuseAbfsKeys(bucket, conf);
        refuseStrictUmask(bucket, conf);
        return Protection.getDefaultInstance();
      default:
        return Protection.getDefaultInstance();
    }
  }

  /** The name of a path's bucket in per-bucket settings, and in the daemon. */
  public static String bucketOf(Path path) {
    String authority = String.valueOf(path.toUri().getAuthority());
    return "oss".equalsIgnoreCase(path.toUri().getScheme())
        ? OssBucket.nameIn(authority) : authority;
  }

  /** Translates S3A's names to those of S3's headers. */
  public static Protection ofS3a(String bucket, S3aBucket settings) throws IOException {
    String key = settings.key(S3aBucket.ALGORITHM);
    Protection.Builder protection = Protection.newBuilder()
        .setEncryption(modeOfS3a(settings.encryptionAlgorithm(), key, bucket))
        .setAcl(settings.value("acl.default").replaceAll("(?<=[a-z])(?=[A-Z])", "-")
            .toLowerCase(Locale.ROOT));
    // S3A ignores these two in other modes, and the daemon would reject them.
    if (protection.getEncryption().startsWith("aws:kms")) {
      protection.setKmsKeyId(settings.encryptionKey())
          .setKmsContext(EncryptionContext.toJson(settings.encryptionContext()));
    }
    return protection.build();
  }

  static String modeOfS3a(String algorithm, String source, String bucket) throws IOException {
    switch (algorithm.toUpperCase(Locale.ROOT)) {
      case "":
      case "NONE":
        return "";
      case "AES256":
      case "SSE-S3":
        return "AES256";
      case "SSE-KMS":
        return "aws:kms";
      case "DSSE-KMS":
        return "aws:kms:dsse";
      default:
        throw refused(source + " is " + algorithm, bucket);
    }
  }

  private static Protection ofGcs(String bucket, Configuration conf) throws IOException {
    char[] customerKey = conf.getPassword("fs.gs.encryption.key");
    if (customerKey != null && customerKey.length > 0) {
      throw refused("fs.gs.encryption.key is set", bucket);
    }
    Protection.Builder protection = Protection.newBuilder();
    for (Map.Entry<String, String> header : conf.getPropsWithPrefix(GCS_HEADERS).entrySet()) {
      if (header.getKey().equalsIgnoreCase("x-goog-encryption-kms-key-name")) {
        protection.setEncryption("KMS").setKmsKeyId(header.getValue().trim());
      } else if (PROTECTING_HEADER.matcher(header.getKey()).find()) {
        throw refused(GCS_HEADERS + header.getKey() + " is set", bucket);
      }
    }
    return protection.build();
  }

  private static void refuseAbfsKeys(String authority, Configuration conf) throws IOException {
    String account = authority.substring(authority.indexOf('@') + 1);
    for (String name : ABFS_KEYS) {
      for (String key : Arrays.asList(name + "." + account, name)) {
        if (!conf.getTrimmed(key, "").isEmpty()) {
          throw refused(key + " is set", authority);
        }
      }
    }
  }

  /** Azure's own umask, 027, already keeps out everyone but the owner and the group. */
  private static void refuseStrictUmask(String authority, Configuration conf) throws IOException {
    String key = "fs.azure.account.hns.enabled";
    String ofAccount = key + "." + authority.substring(authority.indexOf('@') + 1);
    if (FsPermission.getUMask(conf).getGroupAction().implies(FsAction.READ)
        && conf.getBoolean(ofAccount, conf.getBoolean(key, true))) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "Cannot write to "
          + authority + ": " + FsPermission.UMASK_LABEL + " forbids the group to read new files,"
          + " and Commitbridge cannot apply that setting. Restrict the files with the directory's"
          + " default ACL, and set the umask to 027 for this job. If the account has no"
          + " hierarchical namespace, set " + key + "=false");
    }
  }

  /** The keys of Apache's and Google's connectors are all known, so any other is ignored there. */
  private static void refuseUnknownKeys(Path path, Configuration conf) throws IOException {
    String connector = Connectors.classOf(path.toUri().getScheme(), conf);
    if (connector != null && !connector.matches("(org\\.apache|com\\.google\\.cloud)\\.hadoop.*")) {
      Set<String> keys = UnknownEncryption.keysFor(path, conf);
      if (!keys.isEmpty()) {
        throw refused(keys.iterator().next() + " is set", bucketOf(path));
      }
    }
  }

  static CommitbridgeException refused(String setting, String bucket) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, "Cannot write to "
        + bucket + ": " + setting + ", and Commitbridge cannot apply that setting. Use server-side"
        + " encryption with a key that the store manages (in S3A: AES256, SSE-KMS or DSSE-KMS), or"
        + " remove the scheme from " + ConfKeys.SCHEMES + " to write without Commitbridge");
  }
}

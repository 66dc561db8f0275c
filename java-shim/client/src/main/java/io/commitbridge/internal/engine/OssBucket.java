package io.commitbridge.internal.engine;

import io.commitbridge.proto.v1.Protection;
import java.util.Arrays;
import java.util.Locale;
import org.apache.hadoop.conf.Configuration;

/** The settings of one OSS bucket, as JindoSDK's manual and hadoop-aliyun define them. */
final class OssBucket {
  private static final String PREFIX = "fs.oss.";
  private static final String ALGORITHM = "server-side-encryption-algorithm";
  private static final String[] MODE = {"server-side-encryption", ALGORITHM};
  private static final String[] KEY =
      {"server-side-encryption-key-id", "server-side-encryption.key"};
  private static final String CIPHER = "server-side-data-encryption";

  private final String authority;
  private final Configuration conf;

  OssBucket(String authority, Configuration conf) {
    this.authority = String.valueOf(authority);
    this.conf = conf;
  }

  /** Bucket names have no dots, so the rest of an authority is an endpoint. */
  static String nameIn(String authority) {
    return authority.split("\\.", 2)[0];
  }

  /** Whether the connector uses OSS-HDFS, whose files are not the bucket's objects. */
  boolean isHdfs() {
    String endpoint = authority.contains(".") ? authority : value("endpoint");
    return endpoint.toLowerCase(Locale.ROOT).contains(".oss-dls") && !isHadoopAliyun();
  }

  Protection protection() {
    if (isHadoopAliyun()) {
      return Protection.newBuilder().setEncryption(conf.getTrimmed(PREFIX + ALGORITHM, "")).build();
    }
    if (!usesKms()) {
      return Protection.newBuilder().setEncryption(value(MODE)).build();
    }
    String cipher = value(CIPHER);
    return Protection.newBuilder().setKmsKeyId(value(KEY))
        .setEncryption(cipher.matches("|AES256") ? "KMS" : "KMS:" + cipher).build();
  }

  /** Whether {@link #protection} takes a key into account, whose last part is {@code name}. */
  boolean reads(String key, String name) {
    if (isHadoopAliyun()) {
      return key.equals(PREFIX + ALGORITHM);
    }
    return Arrays.asList(MODE).contains(name)
        || usesKms() && (Arrays.asList(KEY).contains(name) || name.equals(CIPHER));
  }

  private boolean usesKms() {
    return value(MODE).equals("KMS");
  }

  /**
   * This connector ignores JindoSDK's keys. While the jar wraps a connector, it keeps the class
   * name under a longer key.
   */
  private boolean isHadoopAliyun() {
    return conf.getValByRegex("^fs\\.(commitbridge\\..*)?oss\\.impl").values().stream()
        .anyMatch(name -> name.trim().endsWith(".aliyun.oss.AliyunOSSFileSystem"));
  }

  /** Returns the first of the settings that is not empty. Those of the bucket come first. */
  String value(String... names) {
    for (String prefix : Arrays.asList(PREFIX + "bucket." + nameIn(authority) + ".", PREFIX)) {
      for (String name : names) {
        String value = conf.getTrimmed(prefix + name, "");
        if (!value.isEmpty()) {
          return value;
        }
      }
    }
    return "";
  }
}

package io.commitbridge.internal.engine;

import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the functions with which S3A resolves its settings. None of them sends a request. A result
 * is empty if hadoop-aws is absent, lacks the function, or rejects the settings.
 */
final class S3aLibrary {
  private static final Logger LOG = LoggerFactory.getLogger(S3aLibrary.class);
  private static final String PACKAGE = "org.apache.hadoop.fs.s3a.";

  private S3aLibrary() {}

  private interface Call {
    Object on(Class<?> utils) throws ReflectiveOperationException;
  }

  /** Returns a copy in which the bucket's settings have replaced the common ones. */
  static Optional<Configuration> forBucket(String bucket, Configuration conf) {
    return ask(conf, Configuration.class, utils -> utils
        .getMethod("propagateBucketOptions", Configuration.class, String.class)
        .invoke(null, conf, bucket));
  }

  static Optional<String> secret(String bucket, Configuration conf, String key) {
    return ask(conf, String.class, utils -> utils
        .getMethod("lookupPassword", String.class, Configuration.class, String.class)
        .invoke(null, bucket, conf, key));
  }

  /** Returns what a getter of S3A's {@code EncryptionSecrets} gives for the bucket. */
  static Optional<String> encryption(String bucket, Configuration conf, String getter) {
    return ask(conf, String.class, utils -> {
      Object secrets = utils.getMethod("buildEncryptionSecrets", String.class, Configuration.class)
          .invoke(null, bucket, conf);
      return secrets.getClass().getMethod(getter).invoke(secrets);
    });
  }

  static Optional<String> encryptionContext(String bucket, Configuration conf) {
    return ask(conf, String.class, utils -> load(conf, "impl.S3AEncryption")
        .getMethod("getS3EncryptionContext", String.class, Configuration.class)
        .invoke(null, bucket, conf));
  }

  /** Hadoop's own lookup would remember a miss, and hide a hadoop-aws that is added later. */
  private static Class<?> load(Configuration conf, String name) throws ClassNotFoundException {
    return Class.forName(PACKAGE + name, true, conf.getClassLoader());
  }

  private static <T> Optional<T> ask(Configuration conf, Class<T> type, Call call) {
    try {
      // The initializer of this class registers S3A's deprecated keys.
      load(conf, "S3AFileSystem");
      return Optional.ofNullable(type.cast(call.on(load(conf, "S3AUtils"))));
    } catch (ReflectiveOperationException | LinkageError e) {
      // The cause is left out, because S3A's messages describe the encryption key.
      LOG.debug("Reading a setting without S3A: {}", e.toString());
      return Optional.empty();
    }
  }
}

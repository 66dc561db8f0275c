package io.commitbridge.internal.engine;

import io.commitbridge.proto.v1.Protection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.apache.hadoop.fs.FileSystem;

/**
 * The encryption of an S3A FileSystem that may have a delegation token. A token brings its issuer's
 * encryption, which replaces the configured one and appears in no setting.
 */
public final class TokenEncryption {
  static final String BINDING = "delegation.token.binding";

  private final String algorithm;
  private final String key;
  /** JSON in Base64, as in S3's header. */
  private final String context;

  /** Uses reflection, because the jar does not link against S3A. */
  public TokenEncryption(FileSystem fs) throws IOException {
    try {
      Object secrets = fs.getClass().getMethod("getEncryptionSecrets").invoke(fs);
      algorithm = text(secrets, "getEncryptionAlgorithm");
      key = text(secrets, "getEncryptionKey");
      context = contextOf(secrets);
    } catch (ReflectiveOperationException e) {
      throw new IOException(fs.getClass().getName() + " does not report its encryption", e);
    }
  }

  /** Whether S3A looks for a delegation token for this bucket. */
  public static boolean isPossible(S3aBucket settings) throws IOException {
    return !settings.value(BINDING).isEmpty();
  }

  /** Replaces the configured encryption, unless the token has none. */
  public Protection applyTo(Protection configured, String bucket) throws IOException {
    String mode =
        ProtectionSettings.modeOfS3a(algorithm, "the encryption of S3A's delegation token", bucket);
    if (mode.isEmpty()) {
      return configured;
    }
    Protection.Builder result =
        Protection.newBuilder().setEncryption(mode).setAcl(configured.getAcl());
    if (mode.startsWith("aws:kms")) {
      result.setKmsKeyId(key)
          .setKmsContext(new String(Base64.getDecoder().decode(context), StandardCharsets.UTF_8));
    }
    return result.build();
  }

  private static String contextOf(Object secrets) throws ReflectiveOperationException {
    try {
      return text(secrets, "getEncryptionContext");
    } catch (NoSuchMethodException e) {
      // Older versions of S3A have no encryption context.
      return "";
    }
  }

  private static String text(Object secrets, String getter) throws ReflectiveOperationException {
    Object value = secrets.getClass().getMethod(getter).invoke(secrets);
    return value == null ? "" : value.toString();
  }
}

package io.commitbridge.internal.engine;

import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.StringUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if files may get another writer or other readers than the connector would give them. The
 * jar cannot tell whether they do, so a refusal would also stop jobs whose result is correct.
 */
public final class AccessWarnings {
  private static final Logger LOG = LoggerFactory.getLogger(AccessWarnings.class);
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();
  /** S3A's providers that read the keys in the configuration. */
  private static final String OF_KEYS = provider("SimpleAWS|TemporaryAWS");
  private static final String OF_ENVIRONMENT = provider("EnvironmentVariable|Default|DefaultAWS");
  private static final String OF_MACHINE = provider(
      "IAMInstance|InstanceProfile|Container|EC2Container|WebIdentityToken|WebIdentityTokenFile");

  private AccessWarnings() {}

  /** Logs each warning once in the life of a JVM. */
  public static void warn(Path destination, Configuration conf) throws IOException {
    of(destination, conf, System.getenv()).stream().filter(WARNED::add).forEach(LOG::warn);
  }

  static List<String> of(Path destination, Configuration conf, Map<String, String> environment)
      throws IOException {
    String scheme = destination.toUri().getScheme();
    String bucket = destination.toUri().getAuthority();
    List<String> warnings = new ArrayList<>();
    if (scheme.equals("oss")
        && new OssBucket(bucket, conf).value("authorization.method").equalsIgnoreCase("ranger")) {
      warnings.add("Ranger does not authorize Commitbridge's writes to " + bucket + ", because the"
          + " daemon does not use JindoSDK. Restrict them with the daemon's roots[].principals");
    }
    for (String key : UnknownEncryption.keysFor(destination, conf)) {
      warnings.add("Commitbridge does not know " + key + ", so it has no effect on the files in "
          + bucket + ". Check its spelling");
    }
    if (scheme.startsWith("s3") && conf.getBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, false)) {
      S3aBucket settings = new S3aBucket(bucket, conf);
      String name = ignoredCredentials(settings, environment);
      if (name != null && hasKeys(settings)) {
        warnings.add("The application's daemon may write to " + bucket + " as another identity"
            + " than S3A, because it uses " + settings.key("access.key") + " instead of "
            + settings.key(name) + ". Remove the access key, or set stores.NAME.credentials in a"
            + " file, and name that file in " + ConfKeys.DAEMON_CONFIG);
      }
    }
    return warnings;
  }

  /**
   * Whether the plugin must get its daemon's credentials from S3A's providers. Configured keys take
   * precedence, because programs use them to give the daemon its own identity.
   */
  public static boolean needsProviders(S3aBucket settings, Map<String, String> environment)
      throws IOException {
    return !hasKeys(settings) && ignoredCredentials(settings, environment) != null;
  }

  /** Returns the setting that makes S3A look elsewhere than the plugin's daemon does, or null. */
  private static String ignoredCredentials(S3aBucket settings, Map<String, String> environment)
      throws IOException {
    if (TokenEncryption.isPossible(settings)) {
      return TokenEncryption.BINDING;
    }
    String name = settings.providersName();
    boolean isExported = !environment.getOrDefault("AWS_ACCESS_KEY_ID", "").isEmpty();
    String ofDaemon = hasKeys(settings) ? OF_KEYS : isExported ? OF_ENVIRONMENT : OF_MACHINE;
    // S3A uses the first provider that has credentials.
    for (String provider : StringUtils.getTrimmedStrings(settings.value(name))) {
      if (provider.matches(ofDaemon)) {
        return null;
      }
      if (hasKeys(settings) || !provider.matches(OF_KEYS + "|" + OF_ENVIRONMENT)) {
        return name;
      }
    }
    return null;
  }

  private static boolean hasKeys(S3aBucket settings) throws IOException {
    return !settings.value("access.key").isEmpty();
  }

  private static String provider(String names) {
    return "(org\\.apache\\.hadoop|com\\.amazonaws|software\\.amazon)\\..*\\.(" + names
        + ")CredentialsProvider(Chain|Wrapper)?";
  }
}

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

  /** Logs each warning once per JVM. Throws if the plugin's daemon cannot write as EMRFS does. */
  public static void warn(Path destination, Configuration conf) throws IOException {
    if (conf.getBoolean(ConfKeys.INTERNAL_DAEMON_AS_S3A, false)) {
      new Emrfs(destination, conf).refuseOwnIdentity();
    }
    of(destination, conf).stream().filter(WARNED::add).forEach(LOG::warn);
  }

  static List<String> of(Path destination, Configuration conf) throws IOException {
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
    return warnings;
  }

  /** Whether S3A looks elsewhere for credentials than the plugin's daemon would by itself. */
  public static boolean needsProviders(S3aBucket settings, Map<String, String> environment)
      throws IOException {
    if (TokenEncryption.isPossible(settings)) {
      return true;
    }
    boolean isExported = !environment.getOrDefault("AWS_ACCESS_KEY_ID", "").isEmpty();
    String ofDaemon = hasKeys(settings) ? OF_KEYS : isExported ? OF_ENVIRONMENT : OF_MACHINE;
    String name = settings.providersName();
    // S3A uses the first provider that has credentials.
    for (String provider : StringUtils.getTrimmedStrings(settings.value(name))) {
      if (provider.matches(ofDaemon)) {
        return false;
      }
      if (hasKeys(settings) || !provider.matches(OF_KEYS + "|" + OF_ENVIRONMENT)) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasKeys(S3aBucket settings) throws IOException {
    return !settings.value("access.key").isEmpty();
  }

  private static String provider(String names) {
    return "(org\\.apache\\.hadoop|com\\.amazonaws|software\\.amazon)\\..*\\.(" + names
        + ")CredentialsProvider(Chain|Wrapper)?";
  }
}

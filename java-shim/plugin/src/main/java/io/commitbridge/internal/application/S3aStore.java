package io.commitbridge.internal.application;

import io.commitbridge.internal.engine.ConnectorProxy;
import io.commitbridge.internal.engine.ProtectionSettings;
import io.commitbridge.internal.engine.S3aBucket;
import io.commitbridge.proto.v1.Protection;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;

/** A bucket as S3A's settings describe it, in the words of a store of the daemon. */
final class S3aStore {
  private static final String REGION = "([a-z]{2}(?:-[a-z]+)+-\\d+)";
  private static final String DOMAIN = "\\.amazonaws\\.com(?:\\.cn)?";
  /** The daemon finds these endpoints itself, and then follows a bucket to its region. */
  private static final Pattern STANDARD_HOST =
      Pattern.compile("s3(?:[.-]" + REGION + "|-external-1)?" + DOMAIN);
  private static final Pattern REGION_IN_HOST =
      Pattern.compile("[.-]" + REGION + "(?:\\.vpce)?" + DOMAIN);
  private static final Pattern PROVIDER_OF_KEYS =
      Pattern.compile("\\.s3a\\.(Simple|Temporary)AWSCredentialsProvider");

  private final String bucket;
  private final S3aBucket settings;
  private final Map<String, String> store = new LinkedHashMap<>();

  private S3aStore(String bucket, Configuration conf) {
    this.bucket = bucket;
    settings = new S3aBucket(bucket, conf);
  }

  /** Keys as environment variables have them, behind {@code COMMITBRIDGE_STORES_NAME_}. */
  static Map<String, String> of(String bucket, Configuration conf) throws IOException {
    S3aStore store = new S3aStore(bucket, conf);
    store.address();
    store.proxy();
    store.credentials();
    store.role();
    store.objects();
    return store.store;
  }

  private void address() throws IOException {
    store.put("TYPE", "s3");
    String endpoint = setting("endpoint");
    String host = endpoint.replaceFirst("^https?://", "");
    if (!host.isEmpty() && !STANDARD_HOST.matcher(host).matches()) {
      boolean isPlain = !settings.flag("connection.ssl.enabled", true);
      store.put("ENDPOINT",
          endpoint.contains("://") ? endpoint : (isPlain ? "http://" : "https://") + endpoint);
      store.put("PATH_STYLE", Boolean.toString(settings.flag("path.style.access", false)));
    }
    String region = setting("endpoint.region");
    Matcher named = REGION_IN_HOST.matcher(host);
    put("REGION", region.isEmpty() && named.find() ? named.group(1) : region);
  }

  private void proxy() throws IOException {
    ConnectorProxy proxy = ConnectorProxy.of(settings);
    if (proxy != null) {
      put("PROXY_URL", proxy.url());
      put("PROXY_USERNAME", proxy.username);
      put("PROXY_PASSWORD", proxy.password);
    }
  }

  private void role() throws IOException {
    if (settings.assumesRole()) {
      String sts = setting("assumed.role.sts.endpoint");
      put("CREDENTIALS_STS_ROLE_ARN", setting("assumed.role.arn"));
      put("CREDENTIALS_STS_SESSION_NAME", setting("assumed.role.session.name"));
      put("CREDENTIALS_STS_EXTERNAL_ID", setting("assumed.role.external.id"));
      put("CREDENTIALS_STS_ENDPOINT", sts.isEmpty() || sts.contains("://") ? sts : "https://" + sts);
      String region = sts.equals("sts.amazonaws.com")
          ? "us-east-1" : setting("assumed.role.sts.endpoint.region");
      put("CREDENTIALS_STS_REGION", region);
    }
  }

  /** Without any, the daemon looks where AWS's tools do, as S3A. */
  private void credentials() throws IOException {
    if (setting("access.key").isEmpty()) {
      return;
    }
    put("CREDENTIALS_ACCESS_KEY_ID", setting("access.key"));
    put("CREDENTIALS_SECRET_ACCESS_KEY", setting("secret.key"));
    if (!ignoresToken()) {
      put("CREDENTIALS_SESSION_TOKEN", setting("session.token"));
    }
  }

  /**
   * The simple provider ignores a token, which may belong to the keys of other buckets. An earlier
   * provider may use the same keys with their token, unless they are long-term keys of AWS.
   */
  private boolean ignoresToken() throws IOException {
    String providers = setting(settings.providersName());
    Matcher first = PROVIDER_OF_KEYS.matcher(providers);
    return first.find() && first.group(1).equals("Simple")
        && (providers.lastIndexOf(',', first.start()) < 0
            || setting("access.key").startsWith("AKIA"));
  }

  private void objects() throws IOException {
    Protection protection = ProtectionSettings.ofS3a(bucket, settings);
    put("ENCRYPTION_MODE", protection.getEncryption());
    put("ENCRYPTION_KMS_KEY_ID", protection.getKmsKeyId());
    put("ENCRYPTION_CONTEXT", protection.getKmsContext());
    put("ACL", protection.getAcl());
    put("STORAGE_CLASS", setting("create.storage.class").toUpperCase(Locale.ROOT));
    put("REQUESTER_PAYS", settings.flag("requester.pays.enabled", false) ? "true" : "");
  }

  private void put(String key, String value) {
    if (!value.isEmpty()) {
      store.put(key, value);
    }
  }

  private String setting(String name) throws IOException {
    return settings.value(name);
  }
}

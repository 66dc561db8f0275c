package io.commitbridge.internal.engine;

import java.io.IOException;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** The HTTP proxy through which S3A or hadoop-aliyun reaches a bucket. */
public final class ConnectorProxy {
  private static final int DEFAULT_PORT = 80;
  private static final Pattern URL =
      Pattern.compile("(?:http://)?(?:([^:@/]*)(?::([^/]*))?@)?([\\w.-]+)(?::(\\d+))?/?");

  public final String username;
  public final String password;
  public final String host;
  public final int port;

  private interface Source {
    String value(String name) throws IOException;
  }

  private ConnectorProxy(String host, String port, String username, String password) {
    this.host = host;
    this.port = port != null && port.matches("\\d{1,5}") ? Integer.parseInt(port) : DEFAULT_PORT;
    this.username = username;
    this.password = password;
  }

  /** Returns the proxy that the AWS SDKs below S3A may take from the environment, or null. */
  public static ConnectorProxy ofEnvironment(String url, Map<String, String> environment) {
    String host = "." + url.replaceFirst("^\\w+://([^/:]*).*", "$1");
    for (String entry : variable(environment, "NO_PROXY").split("[,|\\s]+")) {
      String domain = entry.replaceFirst("^\\*?\\.?", "");
      if (entry.equals("*") || !domain.isEmpty() && host.endsWith("." + domain)) {
        return null;
      }
    }
    // Version 2 of the SDK reads HTTP_PROXY for an https store too.
    String secure = url.startsWith("https:") ? variable(environment, "HTTPS_PROXY") : "";
    Matcher proxy = URL.matcher(secure.isEmpty() ? variable(environment, "HTTP_PROXY") : secure);
    return !proxy.matches() ? null : new ConnectorProxy(
        proxy.group(3), proxy.group(4), decoded(proxy.group(1)), decoded(proxy.group(2)));
  }

  private static String variable(Map<String, String> environment, String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return environment.getOrDefault(name, environment.getOrDefault(lower, "")).trim();
  }

  private static String decoded(String text) {
    try {
      return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), "UTF-8");
    } catch (IOException | IllegalArgumentException e) {
      return text;
    }
  }

  /** Returns null if the path's connector has no proxy. */
  public static ConnectorProxy of(Path path, Configuration conf) throws IOException {
    String scheme = path.toUri().getScheme();
    return scheme.startsWith("s3") ? of(new S3aBucket(path.toUri().getAuthority(), conf))
        : read(name -> conf.getTrimmed("fs." + scheme + "." + name, ""));
  }

  /** Also returns null for a proxy over TLS, about which {@link S3aSettings} warns. */
  public static ConnectorProxy of(S3aBucket bucket) throws IOException {
    return bucket.flag("proxy.ssl.enabled", false) ? null : read(bucket::value);
  }

  private static ConnectorProxy read(Source source) throws IOException {
    return source.value("proxy.host").isEmpty() ? null
        : new ConnectorProxy(source.value("proxy.host"), source.value("proxy.port"),
            source.value("proxy.username"), source.value("proxy.password"));
  }

  public String url() {
    return "http://" + host + ":" + port;
  }
}

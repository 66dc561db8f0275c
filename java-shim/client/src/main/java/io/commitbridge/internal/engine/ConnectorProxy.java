package io.commitbridge.internal.engine;

import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** The HTTP proxy through which S3A or hadoop-aliyun reaches a bucket. */
public final class ConnectorProxy {
  private static final int DEFAULT_PORT = 80;

  public final String username;
  public final String password;
  public final String host;
  public final int port;

  private interface Source {
    String value(String name) throws IOException;
  }

  private ConnectorProxy(Source source) throws IOException {
    host = source.value("proxy.host");
    String digits = source.value("proxy.port");
    port = digits.matches("\\d{1,5}") ? Integer.parseInt(digits) : DEFAULT_PORT;
    username = source.value("proxy.username");
    password = source.value("proxy.password");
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
    return source.value("proxy.host").isEmpty() ? null : new ConnectorProxy(source);
  }

  public String url() {
    return "http://" + host + ":" + port;
  }
}

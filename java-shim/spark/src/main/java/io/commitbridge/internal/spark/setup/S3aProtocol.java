package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.spark.internals.Catalogs;
import org.apache.spark.sql.SparkSession;

/**
 * Lets the plugin displace the commit protocol of S3A's committers in a session. A builder's
 * settings reach the session after the plugin has changed those of the application, and win.
 */
public final class S3aProtocol {
  /** In the jar spark-hadoop-cloud. It writes where any committer of Hadoop's says. */
  public static final String CLASS = "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol";
  /** Set if the plugin has displaced that protocol in the session. */
  private static final String DISPLACED = "spark.commitbridge.internal.displaced-protocol";

  private S3aProtocol() {}

  /** Call this for every statement, because a program can set the key again at any time. */
  public static void displace(SparkSession session) {
    if (value(session, SparkSettings.PLUGIN).isEmpty()) {
      return;
    }
    boolean mayBypass = !SparkSettings.of(session).isRefused();
    String protocol = value(session, SparkSettings.PROTOCOL);
    if (!mayBypass && protocol.equals(CLASS)) {
      session.conf().set(ConfKeys.SPARK_OTHER_PROTOCOL, CLASS);
      session.conf().set(DISPLACED, "true");
      session.conf().set(SparkSettings.PROTOCOL, SparkSettings.BRIDGE_PROTOCOL);
    } else if (mayBypass && protocol.equals(SparkSettings.BRIDGE_PROTOCOL)
        && !value(session, DISPLACED).isEmpty()) {
      // A program opts out with two keys, and a statement has run between the two.
      session.conf().set(SparkSettings.PROTOCOL, CLASS);
      session.conf().unset(DISPLACED);
    }
  }

  private static String value(SparkSession session, String key) {
    return Catalogs.setting(session, key).orElse("").trim();
  }
}

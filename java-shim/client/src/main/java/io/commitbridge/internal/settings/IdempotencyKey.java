package io.commitbridge.internal.settings;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads {@link ConfKeys#JOB_IDEMPOTENCY_KEY}. A write that cannot apply the key fails. */
public final class IdempotencyKey {
  public static final String NEEDS_PROTOCOL = "only Spark's DataFrame and SQL writes support it,"
      + " with spark.sql.sources.commitProtocolClass=io.commitbridge.spark.BridgeCommitProtocol."
      + " Use such a write";
  public static final String OVERWRITES = "it is a static or saveAsTable overwrite, after which"
      + " Spark may drop partitions itself. Use a dynamic partition overwrite";
  /** Set if the application has deleted data before the write. The value is the key, if any. */
  private static final String FOLLOWS_DELETION = "commitbridge.internal.follows-deletion";
  private static final Logger LOG = LoggerFactory.getLogger(IdempotencyKey.class);

  private IdempotencyKey() {}

  /** Returns null if there is no key. The daemon rejects an empty one. */
  public static String of(Configuration conf) {
    return conf.get(ConfKeys.JOB_IDEMPOTENCY_KEY);
  }

  /** Returns the key with which the write began, even if it has gone on without that key. */
  public static String given(Configuration conf) {
    String waived = conf.getRaw(FOLLOWS_DELETION);
    return of(conf) != null || waived == null || waived.isEmpty() ? of(conf) : waived;
  }

  /** Lets the write go on without a key that it cannot apply. A refusal would leave no data. */
  public static void waiveRefusals(Object destination, Configuration conf) {
    String key = given(conf);
    conf.set(FOLLOWS_DELETION, key == null ? "" : key);
    if ("".equals(key)) {
      goOnWithout(destination, conf, "the key is empty. Give it a value");
    }
  }

  /** Whether {@link #refuse} would only remove the key. */
  public static boolean isWaivable(Configuration conf) {
    return conf.get(FOLLOWS_DELETION) != null;
  }

  /** Fails if the write has a key, or removes the key after {@link #waiveRefusals}. */
  public static void refuse(Object destination, Configuration conf, String causeAndFix)
      throws CommitbridgeException {
    if (of(conf) != null) {
      refuseAlways(destination, conf, causeAndFix);
    }
  }

  /** Like {@link #refuse}, for a key that has not reached the configuration. */
  public static void refuseAlways(Object destination, Configuration conf, String causeAndFix)
      throws CommitbridgeException {
    if (!isWaivable(conf)) {
      throw refusal(destination, causeAndFix);
    }
    goOnWithout(destination, conf, causeAndFix);
  }

  private static void goOnWithout(Object destination, Configuration conf, String causeAndFix) {
    LOG.warn("{}. The write goes on without a key, because this application has already deleted"
        + " data there", refusal(destination, causeAndFix).getMessage());
    conf.unset(ConfKeys.JOB_IDEMPOTENCY_KEY);
  }

  public static CommitbridgeException refusal(Object destination, String causeAndFix) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The write to "
        + destination + " cannot use " + ConfKeys.JOB_IDEMPOTENCY_KEY + ", because " + causeAndFix
        + ", or unset the key");
  }
}

package io.commitbridge.internal.settings;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import org.apache.hadoop.conf.Configuration;

/**
 * The setting {@link ConfKeys#KEEP_NEW_FILES}. Its user counts on concurrent appends surviving, so
 * an overwrite that cannot keep them must fail.
 */
public final class KeepNewFiles {
  public static final String NEEDS_PROTOCOL = "Commitbridge's commit protocol does not publish this"
      + " write. Check spark.sql.sources.commitProtocolClass and " + ConfKeys.SCHEMES + ", and look"
      + " for a warning that the write is left to Hive";

  private KeepNewFiles() {}

  public static boolean isSet(Configuration conf) {
    return Values.flag(conf, ConfKeys.KEEP_NEW_FILES, false);
  }

  /** Returns the error for an overwrite that would delete the new files. */
  public static CommitbridgeException refusal(Object destination, String causeAndFix) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The overwrite of "
        + destination + " changed nothing. It has " + ConfKeys.KEEP_NEW_FILES + ", but new files"
        + " cannot be told from those that it has read, because " + causeAndFix);
  }
}

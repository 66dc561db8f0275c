package io.commitbridge.internal.settings;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;

/**
 * The option {@link ConfKeys#REPLACE_PARTITIONS}. Its user counts on old rows being deleted, so a
 * write that cannot apply it must fail.
 */
public final class ReplacePartitions {
  public static final String HINT = "COMMITBRIDGE_REPLACE_PARTITIONS";
  /** The options of a write ignore case, but Hadoop's configuration does not. */
  private static final Pattern KEY =
      Pattern.compile("(?i)(spark\\.hadoop\\.)?" + Pattern.quote(ConfKeys.REPLACE_PARTITIONS));

  private ReplacePartitions() {}

  /** Returns the names, if the configuration has the key. */
  public static Optional<List<String>> of(Configuration conf) {
    for (Map.Entry<String, String> entry : conf) {
      if (KEY.matcher(entry.getKey()).matches()) {
        return Optional.of(split(entry.getValue()));
      }
    }
    return Optional.empty();
  }

  /** A value can have a comma, but its equals signs are escaped. So only "name=" starts a name. */
  private static List<String> split(String names) {
    return names.trim().isEmpty() ? Collections.emptyList()
        : Arrays.asList(names.replaceFirst("^\\s+", "").split(",\\s*(?=[^,=/]+=)"));
  }

  /** Whether an option is Delta Lake's, which Spark ignores for plain files. */
  public static boolean isReplaceWhere(String option) {
    return option.equalsIgnoreCase("replaceWhere");
  }

  public static CommitbridgeException refusalOfReplaceWhere(Object destination) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The overwrite of "
        + destination + " did not start, because Spark ignores replaceWhere for plain files, and"
        + " would also delete rows outside that condition. Name the partitions instead, as in"
        + " .option(\"partitionOverwriteMode\", \"dynamic\").option(\""
        + ConfKeys.REPLACE_PARTITIONS + "\", \"day=1,day=2\")");
  }

  public static CommitbridgeException refusal(Object destination, String causeAndFix) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The write to "
        + destination + " changed nothing. It cannot replace the partitions of "
        + ConfKeys.REPLACE_PARTITIONS + ", because " + causeAndFix);
  }
}

package io.commitbridge.internal.settings;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.KeyValue;
import io.commitbridge.proto.v1.ObjectAttributes;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The keys that describe the objects of a write: their attributes, and an exact file name. */
public final class ObjectOptions {
  private static final String PREFIX = "commitbridge.object.";
  /** Hadoop cannot parse a relative path that contains a colon. */
  private static final Pattern UNFIT_IN_NAME = Pattern.compile("[/\\\\:\\p{Cc}]");
  private static final Logger LOG = LoggerFactory.getLogger(ObjectOptions.class);

  private ObjectOptions() {}

  /** Returns the exact name of the write's only file, or an empty string if none is set. */
  public static String fileName(Configuration conf) {
    return conf.getTrimmed(ConfKeys.FILE_NAME, "");
  }

  /**
   * Adds the configured values to a job's options. The daemon validates the attributes.
   *
   * @param namesFiles whether Commitbridge chooses the names of this job's files
   */
  public static void apply(Configuration conf, boolean namesFiles, JobOptions.Builder options)
      throws CommitbridgeException {
    ObjectAttributes attributes = attributes(conf);
    if (!attributes.equals(ObjectAttributes.getDefaultInstance())) {
      options.setObjectAttributes(attributes);
    }
    String name = fileName(conf);
    if (name.isEmpty()) {
      return;
    }
    if (!namesFiles) {
      throw invalid(ConfKeys.FILE_NAME + " works only for batch DataFrame and SQL writes with"
          + " spark.sql.sources.commitProtocolClass=io.commitbridge.spark.BridgeCommitProtocol."
          + " Use such a write, or unset the key");
    }
    if (UNFIT_IN_NAME.matcher(name).find()) {
      throw invalid(ConfKeys.FILE_NAME + " must not contain a slash, a backslash, a colon or a"
          + " control character. Put directories into the path of the write");
    }
    if (name.startsWith("_") || name.startsWith(".")) {
      throw invalid(ConfKeys.FILE_NAME + " is '" + name + "', but Spark and Hive skip files whose"
          + " names begin with an underscore or a dot. Choose another name");
    }
    options.setSingleFile(true);
  }

  /**
   * Handles a write that does not go through the daemon. Attributes cause only a warning, because
   * they are often set for a whole cluster that also writes to HDFS.
   */
  public static void checkUnbridged(Object destination, Configuration conf)
      throws CommitbridgeException {
    IdempotencyKey.refuse(destination, conf, "it does not go through Commitbridge. Check that "
        + ConfKeys.SCHEMES + " lists its scheme and that it is not left to Hive");
    refuseFileName(destination, conf);
    if (conf.getPropsWithPrefix(PREFIX).values().stream().anyMatch(value -> !value.isEmpty())) {
      LOG.warn("Ignoring the keys {}*, because this write does not go through Commitbridge:"
          + " destination={}", PREFIX, destination);
    }
  }

  /** Fails a write that the daemon does not commit, if it names its files. */
  public static void refuseFileName(Object destination, Configuration conf)
      throws CommitbridgeException {
    if (!fileName(conf).isEmpty()) {
      throw invalid(ConfKeys.FILE_NAME + " is set, but the write to " + destination + " does not"
          + " go through Commitbridge. Check that " + ConfKeys.SCHEMES + " lists the scheme of the"
          + " destination, or unset the key");
    }
  }

  private static ObjectAttributes attributes(Configuration conf) throws CommitbridgeException {
    ObjectAttributes.Builder attributes = ObjectAttributes.newBuilder()
        .setContentType(conf.getTrimmed(ConfKeys.OBJECT_CONTENT_TYPE, ""))
        .setContentEncoding(conf.getTrimmed(ConfKeys.OBJECT_CONTENT_ENCODING, ""))
        .setCacheControl(conf.getTrimmed(ConfKeys.OBJECT_CACHE_CONTROL, ""));
    // Tags share one key, because Spark may change the case of an option's name.
    for (String tag : conf.get(ConfKeys.OBJECT_TAGS, "").split(",")) {
      String[] parts = tag.split("=", 2);
      if (parts.length == 2) {
        attributes.addTags(entry(parts[0], parts[1]));
      } else if (!tag.trim().isEmpty()) {
        throw invalid(ConfKeys.OBJECT_TAGS + " contains '" + tag.trim() + "', which has no equals"
            + " sign. Write the tags as team=data,env=prod");
      }
    }
    for (String name : new TreeSet<>(conf.getPropsWithPrefix(ConfKeys.OBJECT_METADATA).keySet())) {
      // An empty value lets one write turn off an entry that its session sets.
      String value = conf.getTrimmed(ConfKeys.OBJECT_METADATA + name, "");
      if (!value.isEmpty()) {
        attributes.addMetadata(entry(name, value));
      }
    }
    return attributes.build();
  }

  private static KeyValue entry(String key, String value) {
    return KeyValue.newBuilder().setKey(key.trim()).setValue(value.trim()).build();
  }

  private static CommitbridgeException invalid(String message) {
    return new CommitbridgeException(CommitbridgeException.CONFIGURATION, message);
  }
}

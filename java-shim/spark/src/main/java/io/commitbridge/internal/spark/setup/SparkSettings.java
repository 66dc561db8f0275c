package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.spark.internals.Catalogs;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;

/**
 * What Spark's configuration makes of a DataFrame or SQL write, found without asking Spark. A write
 * that doesn't reach Commitbridge though the configuration names a daemon is half-configured: it
 * would go by rename, or by other committers that a cluster's defaults name, and nobody would see.
 */
public final class SparkSettings {
  static final String PROTOCOL = "spark.sql.sources.commitProtocolClass";
  static final String BRIDGE_PROTOCOL = "io.commitbridge.spark.BridgeCommitProtocol";
  /** Set if the application has the plugin. */
  public static final String PLUGIN = "spark.commitbridge.internal.plugin";
  static final String COMMITTER = "spark.sql.sources.outputCommitterClass";
  static final String PARQUET = "spark.sql.parquet.output.committer.class";
  static final String FACTORY = "spark.hadoop.mapreduce.outputcommitter.factory.";
  /** Asked by Structured Streaming's file sink alone, whatever the others say. */
  public static final String STREAMING = "spark.sql.streaming.commitProtocolClass";
  /** Commitbridge's protocol for that sink. */
  public static final String STREAMING_PROTOCOL =
      "io.commitbridge.spark.BridgeStreamingCommitProtocol";
  static final String ENDPOINTS = "spark.hadoop." + ConfKeys.ENDPOINTS;
  static final String EXTENSIONS = "spark.sql.extensions";
  static final String SET_BY_PYSPARK = "spark.serializer.objectStreamReset";
  private static final String EXTENSION = "io.commitbridge.spark.BridgeSessionCheck";
  private static final String OURS = "io.commitbridge.";
  private static final String OTHERWISE = ". To let such writes bypass Commitbridge, set"
      + " spark.hadoop." + ConfKeys.SPARK_CHECK + "=warn";

  private final UnaryOperator<String> conf;

  /**
   * Reads nothing yet.
   *
   * @param conf gives a key's value, or an empty text
   */
  public SparkSettings(UnaryOperator<String> conf) {
    this.conf = conf;
  }

  /** Reads the keys that a session has set, without Spark's defaults. */
  public static SparkSettings of(SparkSession session) {
    return new SparkSettings(key -> Catalogs.setting(session, key).orElse(""));
  }

  /**
   * What to set so that writes go through Commitbridge: nothing where they do. The protocol that was
   * named before stays that of other destinations.
   */
  public Map<String, String> toBind() {
    Map<String, String> keys = new HashMap<>();
    if (conf.apply(STREAMING).trim().isEmpty()) {
      keys.put(STREAMING, STREAMING_PROTOCOL);
    }
    if (isOurs(PROTOCOL)) {
      return keys;
    }
    String before = conf.apply(PROTOCOL).trim();
    String other = "spark.hadoop." + ConfKeys.SPARK_OTHER_PROTOCOL;
    if (!before.isEmpty() && conf.apply(other).trim().isEmpty()) {
      keys.put(other, before);
    }
    keys.put(PROTOCOL, BRIDGE_PROTOCOL);
    return keys;
  }

  /**
   * Returns the setting that loads the jar's session extension, if Spark would not discover it.
   * That is so only in PySpark 3, whose SparkContext always sets {@link #SET_BY_PYSPARK}.
   */
  public Map<String, String> toExtend(String sparkVersion) {
    String named = conf.apply(EXTENSIONS).trim();
    if (!sparkVersion.startsWith("3.") || conf.apply(SET_BY_PYSPARK).isEmpty()
        || named.contains(EXTENSION)) {
      return Collections.emptyMap();
    }
    return Collections.singletonMap(
        EXTENSIONS, named.isEmpty() ? EXTENSION : named + "," + EXTENSION);
  }

  /** Whether a write that is half-configured is refused. */
  public boolean isRefused() {
    return !conf.apply("spark.hadoop." + ConfKeys.SPARK_CHECK).trim().equalsIgnoreCase("warn");
  }

  /** Whether DataFrame and SQL writes ask our commit protocol. */
  public boolean isProtocolOurs() {
    return isOurs(PROTOCOL);
  }

  /** What is wrong with writes to any of the bridged schemes: a sentence a kind of file. */
  public List<String> problems() {
    String value = conf.apply("spark.hadoop." + ConfKeys.SCHEMES).trim();
    String[] schemes = (value.isEmpty() ? ConfKeys.SCHEMES_DEFAULT : value).split("\\s*,\\s*");
    return Stream.of(problem(true, schemes), problem(false, schemes))
        .filter(Objects::nonNull).collect(Collectors.toList());
  }

  /**
   * What is wrong with writes of a kind.
   *
   * @param isParquet Parquet's committer has a key of its own
   * @param schemes of destinations
   * @return a sentence that names the keys and the schemes that it is about; null where nothing is
   */
  public String problem(boolean isParquet, String... schemes) {
    if (conf.apply(ENDPOINTS).trim().isEmpty() || isOurs(PROTOCOL)) {
      // Without endpoints nobody asked for us; a binding that is set all the same says so itself.
      return null;
    }
    List<String> missed = Arrays.stream(schemes)
        .filter(scheme -> !isReached(isParquet, scheme)).collect(Collectors.toList());
    if (missed.isEmpty()) {
      return null;
    }
    String kind = isParquet ? "Parquet" : "ORC, CSV, JSON and text";
    String start = "Writes of " + kind + " to " + String.join("://, ", missed)
        + ":// don't go through Commitbridge, although " + ENDPOINTS + " is set: ";
    if (asksFactoryOnly()) {
      return start + PROTOCOL + " is " + conf.apply(PROTOCOL) + ", which ignores " + COMMITTER
          + " and " + PARQUET + " and takes its committer from "
          + missed.stream().map(this::factory).distinct().collect(Collectors.joining(", ")) + "."
          + remedy();
    }
    String committer = isParquet ? PARQUET : COMMITTER;
    return start + committer + " is " + shown(committer) + "." + remedy();
  }

  private String remedy() {
    return (conf.apply(PLUGIN).isEmpty()
        ? " Set " + PROTOCOL + "=" + BRIDGE_PROTOCOL + ", which covers every format. If the program's"
            + " builder sets that key, change it there"
        : " The program sets " + PROTOCOL + " in its session, which overrides the plugin and"
            + " --conf. Set it to " + BRIDGE_PROTOCOL + " there") + OTHERWISE;
  }

  /** Whether {@link #STREAMING} was left out where other writes go through Commitbridge. */
  public boolean lacksStreaming() {
    return !conf.apply(ENDPOINTS).trim().isEmpty() && conf.apply(STREAMING).trim().isEmpty()
        && problems().isEmpty();
  }

  /** As {@link #problem}, for Structured Streaming's file sink. */
  public String problemOfStreaming(String scheme) {
    if (conf.apply(ENDPOINTS).trim().isEmpty() || isOurs(STREAMING)) {
      return null;
    }
    return "The streaming query's output to " + scheme + ":// doesn't go through Commitbridge,"
        + " although " + ENDPOINTS + " is set: " + STREAMING + " is " + shown(STREAMING)
        + ". Set it to " + STREAMING_PROTOCOL + OTHERWISE;
  }

  private boolean isReached(boolean isParquet, String scheme) {
    if (asksFactoryOnly()) {
      return isFactoryOurs(scheme);
    }
    if (isParquet) {
      return isOurs(PARQUET);
    }
    return isOurs(COMMITTER) || conf.apply(COMMITTER).trim().isEmpty() && isFactoryOurs(scheme);
  }

  private boolean asksFactoryOnly() {
    return conf.apply(PROTOCOL).endsWith("PathOutputCommitProtocol");
  }

  /** Whether the key names a Commitbridge class, or one that extends it. */
  private boolean isOurs(String key) {
    String name = conf.apply(key).trim();
    if (name.startsWith(OURS)) {
      return true;
    }
    if (name.isEmpty()) {
      return false;
    }
    try {
      ClassLoader context = Thread.currentThread().getContextClassLoader();
      return isOurs(Class.forName(name, false,
          context != null ? context : SparkSettings.class.getClassLoader()));
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }

  /** Whether the class is one of Commitbridge's, or extends one. */
  static boolean isOurs(Class<?> type) {
    Class<?> ancestor = type;
    while (ancestor != null && !ancestor.getName().startsWith(OURS)) {
      ancestor = ancestor.getSuperclass();
    }
    return ancestor != null;
  }

  private boolean isFactoryOurs(String scheme) {
    // As Hadoop: the one for all paths goes first.
    return isOurs(factory(scheme));
  }

  private String factory(String scheme) {
    String all = FACTORY + "class";
    return conf.apply(all).trim().isEmpty() ? FACTORY + "scheme." + scheme : all;
  }

  private String shown(String key) {
    String value = conf.apply(key).trim();
    return value.isEmpty() ? "not set" : value;
  }
}

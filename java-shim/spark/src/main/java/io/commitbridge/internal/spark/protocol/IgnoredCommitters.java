package io.commitbridge.internal.spark.protocol;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns about a configured output committer, which the commit protocol never calls. */
final class IgnoredCommitters {
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredCommitters.class);
  private static final String COMMITTER = "spark.sql.sources.outputCommitterClass";
  /** Spark copies this key to {@link #COMMITTER} for a Parquet write. */
  private static final String PARQUET_COMMITTER = "spark.sql.parquet.output.committer.class";
  private static final String PARQUET_DEFAULT = "org.apache.parquet.hadoop.ParquetOutputCommitter";
  /** It only delegates to Hadoop's committer factory, and other destinations may still need it. */
  private static final String PARQUET_BINDING =
      "org.apache.spark.internal.io.cloud.BindingParquetOutputCommitter";
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private IgnoredCommitters() {}

  /** Logs one warning per committer class in the life of the JVM. */
  static void warn(Configuration conf) {
    String name = conf.getTrimmed(COMMITTER, "");
    if (name.isEmpty() || name.equals(PARQUET_DEFAULT) || name.equals(PARQUET_BINDING)
        || name.startsWith("io.commitbridge.Bridge") || !WARNED.add(name)) {
      return;
    }
    String key = name.equals(conf.getTrimmed(PARQUET_COMMITTER)) ? PARQUET_COMMITTER : COMMITTER;
    LOG.warn("{} is {}, but that committer is not called, because"
        + " io.commitbridge.spark.BridgeCommitProtocol commits this write. Unset the key. If a"
        + " write needs that committer, set spark.sql.sources.commitProtocolClass={} and"
        + " spark.hadoop.commitbridge.spark.check=warn in its session",
        key, name, OtherProtocols.SPARKS);
  }
}

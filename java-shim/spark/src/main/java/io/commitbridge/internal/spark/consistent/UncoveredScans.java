package io.commitbridge.internal.spark.consistent;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.scans.ScanSource;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the scans that the daemon cannot correct, once per table and reason. */
final class UncoveredScans {
  private static final Logger LOG = LoggerFactory.getLogger(UncoveredScans.class);

  private final Set<String> warned;
  private final Configuration conf;
  private final ReadPolicy policy;

  UncoveredScans(SparkSession session, Configuration conf, ReadPolicy policy) {
    warned = SessionReads.of(session).warnings;
    this.conf = conf;
    this.policy = policy;
  }

  /** Warns about a scan that is no file source of DataSource V1. */
  void warnOfOwnListing(ScanSource source) {
    warn(source.roots, source.kind == ScanSource.Kind.HIVE
        ? "a Hive SerDe lists its own files. Read the table by its path instead"
        : "DataSource V2 lists its own files. Add the format to spark.sql.sources.useV1SourceList");
  }

  /** Does nothing if none of the paths has a scheme that Commitbridge writes to. */
  void warn(List<Path> paths, String reason) {
    if (!policy.reportsGaps()) {
      return;
    }
    paths.stream().filter(path -> Destination.isBridged(path, conf)).findFirst().ifPresent(path -> {
      // Everything from the first partition directory on differs between scans of one table.
      String table = path.toString().replaceFirst("/[^/]*=.*", "");
      if (warned.add(table + " " + reason)) {
        LOG.warn("{} does not cover the scan of {}, because {}",
            ConfKeys.SPARK_CONSISTENT_READS, table, reason);
      }
    });
  }
}

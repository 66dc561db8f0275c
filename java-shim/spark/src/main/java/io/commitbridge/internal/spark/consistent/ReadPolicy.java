package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.ListingSettings;
import io.commitbridge.internal.spark.scans.ScanSource;
import io.commitbridge.internal.store.Stores;
import org.apache.hadoop.conf.Configuration;

/** The values of {@code commitbridge.spark.consistent-reads} that turn the rule on. */
public enum ReadPolicy {
  /** Behaves like stock Spark, except that it returns no part of a job. */
  DEFAULT,
  /** Shows each new query the current commits, and fails or warns where it cannot. */
  STRICT;

  /** Whether Spark's listing may stand in if the daemon cannot list. */
  boolean fallsBack() {
    return this == DEFAULT;
  }

  boolean listsForEachQuery() {
    return this == STRICT;
  }

  /** Only the user of a strict read has asked for whole jobs in every scan. */
  boolean reportsGaps() {
    return this == STRICT;
  }

  /** Whether the daemon is asked for the files of a scan. A strict read asks for every scan. */
  boolean covers(ScanSource source, Configuration conf) {
    // The store check uses the session's connector, and a path filter can be slow.
    return this == STRICT || source.kind != ScanSource.Kind.OTHER && !source.roots.isEmpty()
        && Destination.isBridged(source.roots.get(0), conf) && !source.hasConnectorOption()
        && !source.hasPathFilter(conf) && !ListingSettings.alterListing(source.roots.get(0), conf);
  }

  Stores stores(Configuration conf) {
    return fallsBack() ? Stores.impatient(conf) : new Stores(conf, Progress.NONE);
  }
}

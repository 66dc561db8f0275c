package io.commitbridge.internal.spark.consistent;

import com.google.common.cache.CacheBuilder;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.Plans;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2ScanRelation;
import org.apache.spark.sql.execution.datasources.v2.FileTable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the scans that {@link ConsistentReads} cannot cover, once per table and reason. Only a
 * strict read warns, because only its user has asked for whole jobs in every scan.
 */
final class UncoveredScans {
  private static final Logger LOG = LoggerFactory.getLogger(UncoveredScans.class);
  private static final Set<String> WARNED = Collections.newSetFromMap(
      CacheBuilder.newBuilder().maximumSize(10_000).<String, Boolean>build().asMap());

  private final Configuration conf;
  private final boolean isStrict;

  UncoveredScans(Configuration conf, boolean isStrict) {
    this.conf = conf;
    this.isStrict = isStrict;
  }

  /** Warns if the node reads files through a Hive SerDe or through DataSource V2. */
  void warnIfFileScan(LogicalPlan node) {
    if (node instanceof HiveTableRelation) {
      CatalogTable table = ((HiveTableRelation) node).tableMeta();
      if (table.storage().locationUri().isDefined()) {
        warn(Collections.singletonList(new Path(table.location())),
            "a Hive SerDe lists its own files. Read the table by its path instead");
      }
    } else if (node instanceof DataSourceV2ScanRelation) {
      warnIfFileScan(((DataSourceV2ScanRelation) node).relation());
    } else if (node instanceof DataSourceV2Relation
        && ((DataSourceV2Relation) node).table() instanceof FileTable) {
      FileTable table = (FileTable) ((DataSourceV2Relation) node).table();
      warn(Plans.roots(table.fileIndex()),
          "DataSource V2 lists its own files. Add the format to spark.sql.sources.useV1SourceList");
    }
  }

  /** Does nothing if none of the paths has a scheme that Commitbridge writes to. */
  void warn(List<Path> paths, String reason) {
    if (!isStrict) {
      return;
    }
    paths.stream().filter(path -> Destination.isBridged(path, conf)).findFirst().ifPresent(path -> {
      // Everything from the first partition directory on differs between scans of one table.
      String table = path.toString().replaceFirst("/[^/]*=.*", "");
      if (WARNED.add(table + " " + reason)) {
        LOG.warn("{} does not cover the scan of {}, because {}",
            ConfKeys.SPARK_CONSISTENT_READS, table, reason);
      }
    });
  }
}

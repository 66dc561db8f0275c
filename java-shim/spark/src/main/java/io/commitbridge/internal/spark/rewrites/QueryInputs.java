package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.WriteAuthor;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.rewrites.Copies.Copy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.execution.QueryExecution;

/** The scans and copies from which a query has taken rows. Create it after the query has run. */
final class QueryInputs {
  final List<Scan> scans;
  private final SparkSession session;
  private final InputRelations relations;

  QueryInputs(SparkSession session, QueryExecution query) {
    this.session = session;
    relations = new InputRelations(query.analyzed());
    scans = QueryScans.of(query.executedPlan());
    scans.removeIf(scan -> relations.onlyFiltersBy(scan.places()));
  }

  static PartitionFilter filterOf(Scan scan, SparkSession session) {
    return new PartitionFilter(scan.partitionFilters(),
        DateTimeUtils.getZoneId(Catalogs.state(session).conf().sessionLocalTimeZone()));
  }

  /** Returns the session's copies that each input of the query reads, with that input's files. */
  Map<Set<Copy>, List<FileStatus>> copies() {
    WriteAuthor author = WriteAuthor.of(session);
    Map<Set<Copy>, List<FileStatus>> copies = new HashMap<>();
    for (Scan scan : scans) {
      List<FileStatus> files = scan.files();
      copies.computeIfAbsent(Copies.OF_DRIVER.ofFiles(scan.places(), files, author),
          any -> new ArrayList<>()).addAll(files == null ? Collections.emptyList() : files);
    }
    for (LogicalPlan node : relations.nodesOutsideFilterValues) {
      if (node instanceof LogicalRDD) {
        copies.put(Copies.OF_DRIVER.ofCheckpoint(((LogicalRDD) node).rdd(), author),
            Collections.emptyList());
      }
    }
    copies.keySet().removeIf(Set::isEmpty);
    return copies;
  }

  /** Records the query's output: either the files of a write, or the RDD of a checkpoint. */
  void recordCopy(Place place, String id, Object rdd, Configuration conf) {
    List<EarlierScan> earlier = new ArrayList<>();
    for (Scan scan : scans) {
      Places places = scan.places();
      List<FileStatus> files =
          places.all().stream().anyMatch(it -> Destination.isBridged(places.pathOf(it), conf))
              ? scan.files() : null;
      ScanScope scope = files == null ? null : scan.scope(filterOf(scan, session));
      if (scope != null) {
        DirectoryReads read = new DirectoryReads();
        files.forEach(file -> read.add(Place.around(file), file));
        List<FileStatus> seen = new ArrayList<>(files);
        seen.addAll(scan.skippedFiles(scope.filter, read));
        earlier.add(new EarlierScan(scope, seen));
      }
    }
    Set<Copy> inputs = new HashSet<>();
    copies().keySet().forEach(inputs::addAll);
    Copies.OF_DRIVER.add(new Copy(WriteAuthor.of(session), place, id, earlier, inputs), rdd);
  }
}

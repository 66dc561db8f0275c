package io.commitbridge.internal.spark.tables;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.engine.S3aSettings;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.store.Stores;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.CommandExecutionMode;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;

/**
 * The directory of the new table, and what the drop of the old one may mean for it. The answers
 * only refuse a write or move its drop. They never decide which files are deleted.
 */
final class TableDirectory {
  private final SparkSession session;
  private final NewDefinition wanted;
  private final LogicalPlan query;
  private final Path path;

  TableDirectory(SparkSession session, NewDefinition wanted, LogicalPlan query) {
    this.session = session;
    this.query = query;
    this.wanted = wanted;
    path = Destination.qualify(wanted.location, wanted.conf);
  }

  /**
   * Raises Spark's error for a managed table whose directory has files that would outlast the drop.
   *
   * @param old null if the table has been dropped
   */
  void refuseOtherFiles(CatalogTable old) throws IOException {
    // One bucket may have two schemes.
    Place place = Place.of(path).withoutScheme();
    if (!wanted.isManaged()
        || deletedBy(old).stream().anyMatch(it -> place.isWithin(Place.of(it).withoutScheme()))) {
      return;
    }
    // Unlike in stock Spark, the write has made its work directories by now.
    PathFilter isNoWork = it -> !it.getName().matches("_temporary|\\..*_hive_.*");
    if (!list(path, wanted.conf, isNoWork).isEmpty()) {
      Catalogs.state(session).catalog().validateTableLocation(wanted.table);
    }
  }

  /** Returns how the drop of the table would harm a running job for this directory, or null. */
  String harmOfDrop(CatalogTable old) throws IOException {
    List<Path> deleted = deletedBy(old);
    deleted.removeIf(it -> !Destination.isBridged(it, wanted.conf));
    for (Path each : deleted) {
      if (Place.of(each).withoutScheme().overlaps(Place.of(path).withoutScheme())
          && S3aSettings.abortsUploadsOnDelete(each, Catalogs.configuration(session))) {
        return "S3A's directory.operations.purge.uploads lets the drop abort the job's uploads";
      }
    }
    return !deleted.isEmpty() && new Stores(wanted.conf, Progress.NONE).deletionHarms(path, deleted)
        ? "the drop would delete the job's state or its uploads" : null;
  }

  /** Refuses a drop before the tasks that would delete the files which they must read. */
  void refuseDropOfInput(CatalogTable old, String reason) throws IOException {
    List<Path> deleted = deletedBy(old);
    // A cached DataFrame does not need its files.
    for (LogicalPlan node : Plans.nodes(Catalogs.state(session)
        .executePlan(query, CommandExecutionMode.SKIP()).withCachedData())) {
      HadoopFsRelation source = Plans.fileSource(node);
      for (Path root : source == null ? new ArrayList<Path>() : Plans.roots(source.location())) {
        if (deleted.stream().anyMatch(it -> Place.of(root).isWithin(Place.of(it)))) {
          throw new CommitbridgeException("INVALID_ARGUMENT", "saveAsTable changed nothing, because"
              + " its query reads " + root + ", which the drop of the old table would delete. That"
              + " drop must come first, because " + reason + ". Copy the rows elsewhere first");
        }
      }
    }
  }

  /** Returns the directories that a catalog may delete with the table, which may be null. */
  private List<Path> deletedBy(CatalogTable old) {
    List<Path> directories = new ArrayList<>();
    if (old != null && Catalogs.ownsItsFiles(old)) {
      Catalogs.locations(session, old)
          .forEach(uri -> directories.add(Destination.qualify(new Path(uri), wanted.conf)));
    }
    return directories;
  }

  /** A missing directory has no entries. */
  static List<FileStatus> list(Path directory, Configuration conf, PathFilter filter)
      throws IOException {
    try {
      return Arrays.asList(directory.getFileSystem(conf).listStatus(directory, filter));
    } catch (FileNotFoundException e) {
      return new ArrayList<>();
    }
  }
}

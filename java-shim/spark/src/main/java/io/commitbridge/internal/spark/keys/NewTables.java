package io.commitbridge.internal.spark.keys;

import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the write of CREATE TABLE AS SELECT. An earlier driver may have dropped the table, and
 * a new table in an empty directory has no rows that the write could double.
 */
final class NewTables {
  private static final Logger LOG = LoggerFactory.getLogger(NewTables.class);

  private NewTables() {}

  /** Call this for a keyed write, before it asks for the deletions. */
  static void beforeWrite(SparkSession session, Path destination, Configuration conf) {
    if (!createsTable(new RunningStatement(session)) || !OwnDeletions.areRecorded(conf)) {
      return;
    }
    // Taken before the listing, so that an overlapping run that publishes after it keeps the key.
    long nanos = System.nanoTime();
    if (isEmpty(destination, conf)) {
      History.OF_DRIVER.deletions.add(
          new Deletion(destination, destination, Kind.FOUND_NOTHING, session, nanos));
    }
  }

  private static boolean createsTable(RunningStatement statement) {
    LogicalPlan root = statement.root();
    switch (root == null ? "" : root.nodeName()) {
      case "CreateDataSourceTableAsSelectCommand":
      case "SaveAsV1TableCommand":
        // These commands also append to an existing table, which their write then names.
        return statement.writes().stream().anyMatch(write -> write.catalogTable().isEmpty());
      case "CreateHiveTableAsSelectCommand":
        // This command creates its table first, so only the mode shows that the table is new.
        return !root.productIterator().contains(SaveMode.Append);
      default:
        return false;
    }
  }

  /** The directory of a new Hive table exists already, and may hold Hive's staging directory. */
  private static boolean isEmpty(Path directory, Configuration conf) {
    try {
      RemoteIterator<LocatedFileStatus> entries =
          directory.getFileSystem(conf).listLocatedStatus(directory);
      while (entries.hasNext()) {
        if (!entries.next().getPath().getName().startsWith(".")) {
          return false;
        }
      }
      return true;
    } catch (FileNotFoundException e) {
      return true;
    } catch (IOException e) {
      LOG.warn("The keys of {} stay in use, because the driver could not check that the directory"
          + " is empty: {}", directory, e.toString());
      return false;
    }
  }
}

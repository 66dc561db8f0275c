package io.commitbridge.internal.spark.statement;

import io.commitbridge.ConfKeys;
import java.net.URI;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;

/**
 * An insert into a Hive table, as {@link HiveInsertStrategy} describes it to the commit protocol.
 * The description is stored in the command's own Hadoop configuration, which Spark passes to the
 * protocol on the driver and in every task.
 */
public final class HiveInsert {
  /** Ends each warning that Hive moves the files of a write. */
  public static final String UNCHECKED = "What Hive overwrites is not checked for lost updates. To"
      + " have a rewrite checked, use a file source table";
  public static final String MAX_PARTITIONS = "hive.exec.max.dynamic.partitions";
  private static final String PREFIX = "commitbridge.internal.hive.";
  private static final String STOCK_REASON = PREFIX + "stock-reason";
  private static final String DATABASE = PREFIX + "database";
  private static final String TABLE = PREFIX + "table";
  private static final String STATIC_PARTITION = PREFIX + "static-partition";
  private static final String KIND = PREFIX + "kind";
  private static final String MODE = PREFIX + "mode";
  private static final String DIRECTORY = PREFIX + "directory";
  /** The write option of an {@code INSERT OVERWRITE DIRECTORY} in one of Hive's formats. */
  public static final String OVERWRITES_DIRECTORY = PREFIX + "overwrites-directory";

  /** What the insert writes. */
  public enum Kind { UNPARTITIONED, STATIC, DYNAMIC }

  /** What the insert does with existing data. */
  public enum Mode { APPEND, OVERWRITE, OVERWRITE_IF_NOT_EXISTS }

  private final Configuration conf;

  /** Reads the description from the configuration of a write. */
  public HiveInsert(Configuration conf) {
    this.conf = conf;
  }

  /** Whether the daemon commits this write. False for a write that is no Hive insert. */
  public boolean isBridged() {
    return conf.get(KIND) != null;
  }

  /** Returns why the insert was left to Hive, or null. */
  public String stockReason() {
    return conf.getRaw(STOCK_REASON);
  }

  public Kind kind() {
    return Kind.valueOf(conf.get(KIND));
  }

  public boolean isOverwrite() {
    return mode() != Mode.APPEND;
  }

  /** Returns the job's destination: the directory of the table or of the static partition. */
  public Path directory() {
    return new Path(URI.create(conf.getRaw(DIRECTORY)));
  }

  public String partitionName(String dynamicPart) {
    return staticPartition().isEmpty() ? dynamicPart : staticPartition() + "/" + dynamicPart;
  }

  public int maxPartitions() {
    return conf.getInt(MAX_PARTITIONS, Integer.MAX_VALUE);
  }

  public String database() {
    return conf.getRaw(DATABASE);
  }

  public String table() {
    return conf.getRaw(TABLE);
  }

  public String staticPartition() {
    return conf.getRaw(STATIC_PARTITION);
  }

  public Mode mode() {
    return Mode.valueOf(conf.get(MODE));
  }

  public void leaveToHive(String reason) {
    conf.set(STOCK_REASON, reason);
  }

  public void bridge(
      CatalogTable table, String staticPartition, Kind kind, Mode mode, Path directory) {
    conf.set(DATABASE, table.database());
    conf.set(TABLE, table.identifier().table());
    conf.set(STATIC_PARTITION, staticPartition);
    conf.set(MODE, mode.name());
    conf.set(DIRECTORY, directory.toUri().toString());
    // Spark checks this limit only after the commit, with a default of 1,000. HiveCommit checks it
    // before the commit, and only if it was set.
    conf.setInt(MAX_PARTITIONS, maxPartitions());
    // Hive creates the parent of dynamic partitions only if it moves a partition there.
    conf.setBoolean(ConfKeys.INTERNAL_CREATE_DESTINATION,
        kind != Kind.DYNAMIC || staticPartition.isEmpty());
    conf.set(KIND, kind.name());
  }
}

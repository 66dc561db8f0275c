package io.commitbridge.internal.spark.statement;

import io.commitbridge.internal.committer.Rerun;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;

/** The new table of a running {@code saveAsTable}, whose name the old table may still have. */
public abstract class PendingTable {
  private static final String ID = "commitbridge.internal.pending-table";
  /** Not a ThreadLocal, because adaptive query execution may commit in another thread. */
  private static final Map<String, PendingTable> RUNNING = new ConcurrentHashMap<>();

  /** How the write's commit has ended, as far as the driver knows. */
  public enum Outcome { UNKNOWN, PUBLISHED, FOUND_OTHER_FILES }

  public final CatalogTable table;
  public volatile Outcome outcome = Outcome.UNKNOWN;

  protected PendingTable(CatalogTable table) {
    this.table = table;
  }

  /** Returns null unless the write with this configuration is to replace a table. */
  public static PendingTable of(Configuration conf) {
    return RUNNING.get(conf.get(ID, ""));
  }

  /** Adds the write option with which the write finds this object, and runs the write. */
  public void during(Map<String, String> options, Runnable write) {
    String id = UUID.randomUUID().toString();
    options.put(ID, id);
    RUNNING.put(id, this);
    try {
      write.run();
    } finally {
      RUNNING.remove(id);
    }
  }

  /** Prepares the catalog for the new files. Call it between the last task and the commit. */
  public abstract void beforeCommit(Rerun.CommitCheck check) throws IOException;

  /** Drops the old table now, as stock Spark does, and warns with the reason. */
  public abstract void dropBeforeTasks(String reason) throws IOException;

  public abstract boolean hasDroppedOldTable();
}

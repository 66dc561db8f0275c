package io.commitbridge.it.hive;

import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hive.metastore.MetaStorePreEventListener;
import org.apache.hadoop.hive.metastore.api.InvalidOperationException;
import org.apache.hadoop.hive.metastore.events.PreAlterTableEvent;
import org.apache.hadoop.hive.metastore.events.PreEventContext;

/** Makes a metastore refuse to rename the table {@code unrenamable}, as AWS Glue does for all. */
public final class RefuseRenames extends MetaStorePreEventListener {
  /** The metastore creates its listeners by reflection. */
  public RefuseRenames(Configuration conf) {
    super(conf);
  }

  @Override
  public void onEvent(PreEventContext event) throws InvalidOperationException {
    if (event instanceof PreAlterTableEvent) {
      String from = ((PreAlterTableEvent) event).getOldTable().getTableName();
      String to = ((PreAlterTableEvent) event).getNewTable().getTableName();
      if (!from.equals(to) && (from + to).contains("unrenamable")) {
        throw new InvalidOperationException("Table rename is not supported");
      }
    }
  }
}

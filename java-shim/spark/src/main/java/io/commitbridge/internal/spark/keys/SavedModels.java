package io.commitbridge.internal.spark.keys;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.history.Deletion;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.SparkFrame;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/**
 * Recognizes the writes of a model's {@code save}. MLlib deletes the old model directly, without a
 * plan or an event, so a missing directory of a model counts as deleted by the application.
 */
public final class SavedModels {
  /** Each model's writer begins with a text file in this directory. */
  private static final String METADATA = "metadata";

  private SavedModels() {}

  /** Call this on the caller's own thread, for a write whose destination must not exist. */
  public static void beforeWrite(Path destination, boolean mayBeText, Configuration conf)
      throws IOException {
    Path path = Destination.qualify(destination, conf);
    // A writer in Python is not on the JVM's stack.
    if (mayBeText && path.getName().equals(METADATA)) {
      History.OF_DRIVER.addModel(path.getParent());
    }
    boolean isInModel = History.OF_DRIVER.isModel(path.isRoot() ? path : path.getParent())
        || SparkFrame.SAVE_MODEL.isOnStack();
    if (isInModel && !path.getFileSystem(conf).exists(path)) {
      History.OF_DRIVER.deletions.add(
          new Deletion(path, path, Kind.DELETED, null, System.nanoTime()));
      IdempotencyKey.waiveRefusals(destination, conf);
    }
  }
}

package io.commitbridge.internal.spark.protocol;

import io.commitbridge.internal.engine.Undeclared;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.internal.io.FileCommitProtocol;

/**
 * The deletions that Spark asks for before setupJob. Only setupJob gets the configuration that
 * decides which protocol commits the write, so they wait until then.
 */
public final class Deletions {
  private final List<Consumer<FileCommitProtocol>> pending = new ArrayList<>();

  /** Remembers one call of {@code deleteWithJob}. */
  public void add(FileSystem fs, Path path, boolean recursive) {
    pending.add(protocol -> Undeclared.run(() -> {
      // An earlier deletion may have removed a directory that contains this path.
      if (!protocol.deleteWithJob(fs, path, recursive) && fs.exists(path)) {
        throw new IOException("The overwrite could not delete " + path
            + ". Check the permissions of that directory");
      }
    }));
  }

  public boolean isEmpty() {
    return pending.isEmpty();
  }

  /** Repeats the calls on the protocol that commits the write. */
  public void passTo(FileCommitProtocol protocol) {
    pending.forEach(deletion -> deletion.accept(protocol));
    pending.clear();
  }
}

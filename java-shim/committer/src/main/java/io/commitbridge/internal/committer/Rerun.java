package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.NamedReads;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.proto.v1.OwnDeletion;
import io.commitbridge.proto.v1.ReadAge;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** What a driver's earlier reads and writes mean for a job. By default, it has none. */
public interface Rerun {
  Rerun NO_HISTORY = new Rerun() {};

  static Rerun of(Path destination, Configuration conf, JobBinding binding) throws IOException {
    if (QueryEngine.INSTALLED.isPresent()) {
      return QueryEngine.INSTALLED.get().prepare(destination, conf, binding);
    }
    if (SparkApplication.id(conf).isEmpty()) {
      return NO_HISTORY;
    }
    throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "Cannot write safely from"
        + " Spark, because the jar lacks META-INF/services/" + QueryEngine.class.getName()
        + ". Keep that file when you repackage the jar");
  }

  /** Returns the age of the driver's reads of the destination, or null if there are none. */
  default Supplier<ReadAge> read() {
    return null;
  }

  /** Returns the files that the write's query has read in the replaced directories, or null. */
  default NamedReads readsOf(Collection<Path> replaced) throws IOException {
    return null;
  }

  /** Returns what the driver has deleted that a job with its key may have published. */
  default List<OwnDeletion> deletions() {
    return Collections.emptyList();
  }

  /** Whether the application has just truncated, dropped or redefined the table. */
  default boolean followsDeletion() {
    return false;
  }

  /** Adds the name of the write. */
  default void describe(SetupJobRequest.Builder request) {}

  /** Records the answer of SetupJob. */
  default void setUp(SetupJobResponse response) {}

  /** Records that the job has used its idempotency key. */
  default void succeeded(boolean addedRows) throws IOException {}

  /** Raises the refusal that the commit would get now. */
  interface CommitCheck {
    /** Returns the directories that get data files, relative to the destination. */
    List<String> run() throws IOException;
  }

  /** Runs between the last task and the commit. */
  default void beforeCommit(CommitCheck check) throws IOException {}

  /** Whether the job's statement has dropped its table, so that a refusal would leave none. */
  default boolean hasDroppedTable() {
    return false;
  }

  /** Whether the files that the commit would replace can only be those of another job. */
  default boolean needsEmptyDestination() {
    return false;
  }

  /** Returns the error to throw for a failed SetupJob or commit. */
  default IOException failed(IOException error) {
    return error;
  }
}

package io.commitbridge.internal.spark.protocol;

import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.JobOptions;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobID;

/**
 * What is known of a job that is one batch of a streaming query. A query has one configuration for
 * all of them, so neither the token nor the conflict mode that it gives can count.
 */
final class BatchBinding implements RunningWrite.Binding {
  private final String id;
  private final RunningWrite write;

  BatchBinding(String id, RunningWrite write) {
    this.id = id;
    this.write = write;
  }

  @Override
  public RunningWrite write() {
    return write;
  }

  @Override
  public void check(Path outputPath, Configuration conf) throws IOException {
    IdempotencyKey.refuse(outputPath, conf, "all batches of a file sink would share the key, and"
        + " the sink's log already records each batch. Use foreachBatch");
  }

  @Override
  public List<String> names(Configuration conf, JobID jobId, String destination) {
    return Collections.singletonList(id);
  }

  @Override
  public boolean replaces(Configuration conf) {
    return false;
  }

  /** The sink's log says what is complete, so no marker does, as with Spark's own protocol. */
  @Override
  public void apply(JobOptions.Builder options) {
    options.setConflictMode(ConflictMode.CONFLICT_MODE_APPEND).setSkipSuccessMarker(true);
  }
}

package io.commitbridge.internal.spark.protocol;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.JobTokens;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.engine.GuardedAppend;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.statement.RunningWrite;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.ConflictScope;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.SetupJobRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobID;

/** What Spark's commit protocol knows of a job: its id travels to the tasks with the protocol. */
final class ProtocolBinding implements RunningWrite.Binding {
  private final String id;
  /** The token of the job that is set up; null before. */
  private final String token;
  private final boolean dynamicOverwrite;
  private final ReplacedPaths replaced;
  /** Null in a task. */
  private final RunningWrite write;
  /** Null for most writes. */
  private final GuardedAppend guard;

  private ProtocolBinding(String id, RunningWrite write, String token, boolean dynamicOverwrite,
      List<Path> replaced, GuardedAppend guard) {
    this.guard = guard;
    this.write = write;
    this.id = id;
    this.token = token;
    this.dynamicOverwrite = dynamicOverwrite;
    this.replaced = new ReplacedPaths(replaced);
  }

  static ProtocolBinding ofDriver(
      RunningWrite write, boolean dynamicOverwrite, List<Path> replaced, GuardedAppend guard) {
    return new ProtocolBinding(write.id, write, null, dynamicOverwrite, replaced, guard);
  }

  static ProtocolBinding ofTask(String id, String token) {
    return new ProtocolBinding(id, null, token, false, Collections.emptyList(), null);
  }

  @Override
  public RunningWrite write() {
    return write;
  }

  @Override
  public void check(Path outputPath, Configuration conf) throws IOException {
    if (!replaced.isEmpty() && !write.mayCreateTable) {
      IdempotencyKey.refuse(outputPath, conf, IdempotencyKey.OVERWRITES);
    }
    replaced.check(conf);
  }

  @Override
  public List<String> names(Configuration conf, JobID jobId, String destination)
      throws IOException {
    if (token != null) {
      return Collections.singletonList(token);
    }
    List<String> names = new ArrayList<>(2);
    String given = JobTokens.given(conf);
    if (!given.isEmpty()) {
      names.add(given);
    }
    names.add(JobTokens.clean(id));
    return names;
  }

  @Override
  public boolean namesFiles() {
    return true;
  }

  @Override
  public boolean replaces(Configuration conf) {
    return dynamicOverwrite || !replaced.isEmpty() || RunningWrite.Binding.super.replaces(conf);
  }

  @Override
  public void apply(JobOptions.Builder options) {
    if (!write.namedPartitions.isEmpty()) {
      // A catalog may list the partitions, also if the write goes to its table's path.
      options.setConflictMode(ConflictMode.CONFLICT_MODE_REPLACE).setReplaceHidden(true)
          .setConflictScope(ConflictScope.CONFLICT_SCOPE_NAMED_PARTITIONS)
          .addAllReplacePartitions(write.namedPartitions).setKeepPartitionDirectories(true);
      return;
    }
    // Which partitions have a location of their own is only known to the tasks.
    options.setAllowOtherLocations(true);
    if (dynamicOverwrite) {
      options.setConflictMode(ConflictMode.CONFLICT_MODE_REPLACE)
          .setConflictScope(ConflictScope.CONFLICT_SCOPE_PARTITIONS).setReplaceHidden(true);
    } else if (!replaced.isEmpty()) {
      replaced.apply(options);
    } else if (guard != null) {
      guard.apply(options);
    }
  }

  @Override
  public void describe(Path outputPath, Configuration conf, SetupJobRequest.Builder request) {
    if (conf.getBoolean(ConfKeys.INTERNAL_YIELDS, false)) {
      request.setRefuseOverlappingRuns(true).setDestinationWasAbsent(true);
    }
  }

  @Override
  public IOException explainConflict(IOException error) {
    return guard == null ? error : guard.explain(error);
  }
}

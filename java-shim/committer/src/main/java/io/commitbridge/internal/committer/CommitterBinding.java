package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.GuardedAppend;
import io.commitbridge.internal.engine.ReplacedPaths;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.SetupJobRequest;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobID;

/** The binding of a committer class, which runs under its engine's own commit protocol. */
public final class CommitterBinding implements JobBinding {
  /** How the engine has found the committer. */
  public enum Source {
    /** By the key of the mapred API. */
    MAPRED,
    /** Through the committer factory, which is the only way to one of S3A's committers. */
    FACTORY,
    /** By an output format, or by one of Spark SQL's keys. */
    CLASS
  }

  private final Source source;
  private GuardedAppend guard;
  private boolean needsNewDirectory;
  private ReplacedPaths replaced = new ReplacedPaths(Collections.emptyList());

  public CommitterBinding(Source source) {
    this.source = source;
  }

  @Override
  public void check(Path outputPath, Configuration conf) throws IOException {
    IdempotencyKey.refuse(outputPath, conf, IdempotencyKey.NEEDS_PROTOCOL);
    if (Destination.isSparkStaging(outputPath, conf)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "Dynamic partition overwrite needs Commitbridge's commit protocol: with this one, Spark"
              + " itself would delete and rename below " + outputPath
              + ". Set spark.sql.sources.commitProtocolClass="
              + "io.commitbridge.spark.BridgeCommitProtocol, or"
              + " spark.sql.sources.partitionOverwriteMode=static");
    }
    replaced = ReplacedPaths.noted(conf);
    replaced.check(conf);
    QueryEngine engine = QueryEngine.INSTALLED.orElse(null);
    if (engine != null && engine.runsSqlWrite(conf)) {
      guard = engine.guardOfSqlWrite(outputPath, conf);
      needsNewDirectory = engine.sqlWriteNeedsNewDirectory(outputPath, conf);
    } else if (source == Source.FACTORY) {
      guard = GuardedAppend.of(outputPath, conf, GuardedAppend.Kind.JOB, true);
    }
  }

  @Override
  public String nameForSetup(Configuration conf, JobID jobId, String destination)
      throws IOException {
    return JobTokens.forSetup(conf, jobId, destination);
  }

  @Override
  public List<String> names(Configuration conf, JobID jobId, String destination)
      throws IOException {
    return JobTokens.required(conf, jobId, destination);
  }

  @Override
  public boolean replaces(Configuration conf) {
    return !replaced.isEmpty() || JobBinding.super.replaces(conf);
  }

  @Override
  public void apply(JobOptions.Builder options) {
    if (!replaced.isEmpty()) {
      replaced.apply(options);
    } else if (guard != null) {
      guard.apply(options);
    }
  }

  @Override
  public void describe(Path outputPath, Configuration conf, SetupJobRequest.Builder request) {
    MapReduceJobs.describe(conf, outputPath, request);
    if (needsNewDirectory) {
      request.setRefuseOverlappingRuns(true).setDestinationWasAbsent(true);
    } else if (QueryEngine.INSTALLED.filter(it -> it.runsCheckedRddWrite(conf)).isPresent()) {
      request.setRefuseOverlappingRuns(true).setDestinationWasAbsent(
          MapReduceJobs.wasAbsent(conf, outputPath, source != Source.MAPRED));
    }
  }

  @Override
  public IOException explainConflict(IOException error) {
    return guard == null ? error : guard.explain(error);
  }
}

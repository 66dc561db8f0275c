package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.engine.AccessWarnings;
import io.commitbridge.internal.engine.S3aSettings;
import io.commitbridge.internal.settings.Build;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.settings.ObjectOptions;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.settings.UnknownKeys;
import io.commitbridge.internal.settings.Values;
import io.commitbridge.internal.store.Stores;
import io.commitbridge.proto.v1.ConflictMode;
import io.commitbridge.proto.v1.GetServerInfoResponse;
import io.commitbridge.proto.v1.JobOptions;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.proto.v1.SetupJobResponse;
import io.commitbridge.proto.v1.TaskRecords;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * setupJob: everything that a half-configured binding gets wrong is refused here, before the first
 * task runs. Remembers the token, since commitJob must name the same job.
 */
public final class JobSetup {
  private static final int MAX_DESCRIPTION = 200;
  private static final List<String> UNKNOWN_OUTCOMES = Arrays.asList(CommitbridgeException.UNREACHABLE,
      "STORE_UNAVAILABLE", "DRAINING", "INTERNAL", "UNKNOWN", "CANCELLED");
  private static final Logger LOG = LoggerFactory.getLogger(JobSetup.class);

  private final Path outputPath;
  private final String destination;
  private final JobBinding binding;
  /** One for each driver: a replay has the same, another driver has not. */
  private final String setupId = UUID.randomUUID().toString();
  private volatile String token;
  private volatile long maxMessageBytes = Long.MAX_VALUE;

  JobSetup(Path outputPath, String destination, JobBinding binding) {
    this.outputPath = outputPath;
    this.destination = destination;
    this.binding = binding;
  }

  /** The token that this instance set up, or null. */
  String token() {
    return token;
  }

  /** Whether this instance set the job up, or tried to and didn't learn how that ended. */
  boolean mayHaveHappened() {
    return token != null;
  }

  /** What the daemon takes in one message. */
  long maxMessageBytes() {
    return maxMessageBytes;
  }

  SetupJobResponse run(JobContext context, Rerun rerun) throws IOException {
    Configuration conf = context.getConfiguration();
    Build.logOnce();
    UnknownKeys.warn(conf);
    S3aSettings.warn(outputPath, conf);
    AccessWarnings.warn(outputPath, conf);
    JobOptions options = options(conf);
    Settings settings = settings(conf);
    settings.requireEndpoints();
    Stores stores = new Stores(conf, Progress.of(context));
    Protection protection = stores.protectionOf(outputPath);
    List<Path> directories = new ArrayList<>(Collections.singleton(outputPath));
    options.getConflictPathsList().forEach(path -> directories.add(new Path(path)));
    try (Closeable held = stores.holdDaemon(directories, conf)) {
      DaemonClient client = new DaemonClient(settings, Progress.of(context));
      GetServerInfoResponse info = client.getServerInfo(destination);
      requireDataPlane(info, settings);
      JobOptions all =
          protection == null ? options : options.toBuilder().setProtection(protection).build();
      for (Path directory : new LinkedHashSet<>(directories)) {
        stores.requireSame(directory);
      }
      if (!rerun.deletions().isEmpty()) {
        // A first run that died in its commit has no receipt yet, so its key could not be freed.
        client.repairDestination(destination);
      }
      return setUp(context, client, settings, all, info, rerun);
    }
  }

  private static void requireDataPlane(GetServerInfoResponse info, Settings settings)
      throws CommitbridgeException {
    if (Collections.disjoint(info.getDataPlanesList(), settings.dataPlanes)) {
      throw new CommitbridgeException("UNSUPPORTED", ConfKeys.DATA_PLANE + " allows "
          + settings.dataPlanes + ", but for this destination the daemon at "
          + String.join(", ", settings.endpoints) + " offers " + info.getDataPlanesList()
          + ". Set it to auto");
    }
  }

  private SetupJobResponse setUp(JobContext context, DaemonClient client, Settings settings,
      JobOptions options, GetServerInfoResponse info, Rerun rerun) throws IOException {
    Configuration conf = context.getConfiguration();
    sayInlineLimit(info, settings, conf);
    if (info.getLimits().getMaxMessageBytes() > 0) {
      maxMessageBytes = info.getLimits().getMaxMessageBytes();
    }
    String name = token != null
        ? token : binding.nameForSetup(conf, context.getJobID(), destination);
    String sharedId = SetupRequests.sharedSetupId(conf, context.getJobID());
    SetupJobRequest.Builder request = SetupJobRequest.newBuilder()
        .setSetupId(sharedId == null ? setupId : sharedId)
        .setOptions(options.toBuilder().setPublishManifest(settings.publishManifest)
            .setEmptySuccessMarker(settings.emptySuccessMarker))
        .setDescription(description(context, settings.user))
        .setProtocolVersion(DaemonClient.PROTOCOL_VERSION)
        // Spark and Hadoop write a table that has a whole bucket or container to itself.
        .setAllowWideOverwrite(true)
        .setMayGroupRecords(binding.isToldOfCommits() && taskRecords(conf).equals("grouped"));
    binding.describe(outputPath, conf, request);
    rerun.describe(request);
    try {
      return send(client, request.setJob(job(name, conf)).build(), rerun);
    } catch (CommitbridgeException e) {
      String further = JobTokens.forFurtherOutput(name, destination);
      if (!e.getReason().equals("JOB_EXISTS")
          || !binding.names(conf, context.getJobID(), destination).contains(further)
          || !SetupRequests.isForOtherDestination(client, request.getJob())) {
        throw SetupRequests.withAdvice(e, conf, context.getJobID());
      }
      return send(client, request.setJob(job(further, conf)).build(), rerun);
    }
  }

  /**
   * For an engine that passes an empty JobID, stores what setupJob has learned in the task's
   * configuration. Call it after {@link #run}.
   *
   * @param created the context of the committer's constructor, which may have its own copy
   * @return the context of the Flink subtask that called setupJob, or null for any other caller
   */
  TaskAttemptContext shareWithTask(JobContext context, JobContext created) throws IOException {
    if (!FlinkJobs.isAnonymous(context.getJobID())) {
      return null;
    }
    Configuration conf = context.getConfiguration();
    Configuration taskConf = created.getConfiguration();
    TaskAttemptID subtask = FlinkJobs.subtask(conf, context.getJobID());
    if (subtask == null) {
      // The caller is the driver and the only task, as in Pig's direct fetch.
      taskConf.set(ConfKeys.INTERNAL_JOB_TOKEN, token);
      return null;
    }
    int number = FlinkSubtasks.reserveAttemptNumber(
        new DaemonClient(settings(conf), Progress.of(context)), job(token, conf), subtask);
    conf.setInt(ConfKeys.INTERNAL_ATTEMPT_NUMBER, number);
    taskConf.setInt(ConfKeys.INTERNAL_ATTEMPT_NUMBER, number);
    return new TaskAttemptContextImpl(taskConf, subtask);
  }

  private JobRef job(String name, Configuration conf) {
    return Attempts.job(Collections.singletonList(name), Attempts.jobAttempt(conf), destination);
  }

  private SetupJobResponse send(DaemonClient client, SetupJobRequest request, Rerun rerun)
      throws IOException {
    String name = request.getJob().getTokens(0);
    try {
      SetupJobResponse response = client.setupJob(request, rerun.read(), rerun::deletions);
      rerun.setUp(response);
      token = name;
      LOG.info("Job set up: token={} destination={}", name, destination);
      return response;
    } catch (CommitbridgeException e) {
      // After a refusal the name may be another driver's job, which abortJob must leave alone.
      token = mayHaveHappened() || UNKNOWN_OUTCOMES.contains(e.getReason()) ? name : token;
      throw rerun.failed(e);
    }
  }

  private static Settings settings(Configuration conf) throws CommitbridgeException {
    try {
      // Only half-configured sessions read it, and those take a wrong word for fail.
      Values.oneOf(conf, ConfKeys.SPARK_CHECK, "fail", "fail", "warn");
      return new Settings(conf);
    } catch (IllegalArgumentException e) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, e.getMessage());
    }
  }

  private JobOptions options(Configuration conf) throws IOException {
    JobOptions.Builder options = JobOptions.newBuilder();
    String mode = oneOf(conf, ConfKeys.CONFLICT_MODE, "append", "append", "fail", "replace");
    options.setConflictMode(ConflictMode.valueOf("CONFLICT_MODE_" + mode.toUpperCase(Locale.ROOT)));
    options.setSkipSuccessMarker(!conf.getBoolean(
        FileOutputCommitter.SUCCESSFUL_JOB_OUTPUT_DIR_MARKER, true));
    options.setCreateDestination(options.getSkipSuccessMarker()
        && conf.getBoolean(ConfKeys.INTERNAL_CREATE_DESTINATION, true));
    // Set for a whole application, it meets writes that no commit protocol is behind: theirs are stored.
    if (isWithDriver(conf) && binding.isToldOfCommits()) {
      options.setTaskRecords(TaskRecords.TASK_RECORDS_DRIVER);
    }
    ObjectOptions.apply(conf, binding.namesFiles(), options);
    if (IdempotencyKey.of(conf) != null) {
      options.setIdempotencyKey(IdempotencyKey.of(conf));
    }
    binding.apply(options);
    return options.build();
  }

  /** Whether commitTask returns the attempt's record instead of writing it. */
  public static boolean isWithDriver(Configuration conf) throws IOException {
    return taskRecords(conf).equals("driver");
  }

  private static String taskRecords(Configuration conf) throws IOException {
    return oneOf(
        conf, ConfKeys.TASK_RECORDS, ConfKeys.TASK_RECORDS_DEFAULT, "grouped", "client", "driver");
  }

  /** Unlike {@link Values#oneOf}, this refuses an empty value and throws a checked exception. */
  private static String oneOf(Configuration conf, String key, String defaultValue, String... words)
      throws CommitbridgeException {
    String value = conf.getTrimmed(key, defaultValue).toLowerCase(Locale.ROOT);
    if (!Arrays.asList(words).contains(value)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, key + " is '" + value
          + "': it must be " + String.join(", ", Arrays.copyOf(words, words.length - 1))
          + " or " + words[words.length - 1]);
    }
    return value;
  }

  /** Only what somebody set is worth a word; the default is meant to give way. */
  private static void sayInlineLimit(
      GetServerInfoResponse info, Settings settings, Configuration conf) {
    long daemons = info.getLimits().getMaxInlineBytes();
    if (conf.get(ConfKeys.INLINE_LIMIT) != null && settings.inlineLimitBytes > daemons) {
      LOG.warn("{} is {}, but the daemon accepts inline files of at most {} bytes, so larger files"
          + " are uploaded. The daemon's limit is upload.inlineLimit, or 0 if its store cannot"
          + " presign URLs", ConfKeys.INLINE_LIMIT, settings.inlineLimitBytes, daemons);
    }
  }

  private static String description(JobContext context, String user) {
    String name = context.getConfiguration().get("spark.app.name", "");
    if (TezDags.isDag(context.getConfiguration())) {
      // Vertices may have different job names, and the daemon refuses a replay that differs.
      name = context.getConfiguration().getTrimmed(JobTokens.TEZ_COMMITTER_UUID);
    } else if (name.isEmpty() && context.getJobName() != null) {
      name = context.getJobName();
    }
    String text = name + " (" + user + ")";
    // At most 1,024 bytes: 200 characters are 800 at most.
    return text.length() <= MAX_DESCRIPTION ? text : text.substring(0, MAX_DESCRIPTION);
  }
}

package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.proto.v1.SetupJobRequest;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.LazyOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;

/** Facts about a job that MapReduce itself runs, on YARN or in LocalJobRunner. */
final class MapReduceJobs {
  private static final String NEW_MAPPER = "mapred.mapper.new-api";
  private static final String NEW_REDUCER = "mapred.reducer.new-api";

  private MapReduceJobs() {}

  /** Adds the facts that the daemon needs. A job of another engine has none. */
  static void describe(Configuration conf, Path destination, SetupJobRequest.Builder request) {
    if (isMapReduce(conf)) {
      // JobSubmitter chooses the API in the same way.
      boolean isNewApi = conf.getBoolean(
          conf.getInt(MRJobConfig.NUM_REDUCES, 1) == 0 ? NEW_MAPPER : NEW_REDUCER, false);
      request.setRefuseOverlappingRuns(true)
          .setDestinationWasAbsent(wasAbsent(conf, destination, isNewApi));
    }
    if (skipsRecoveryOfMaps(conf)) {
      request.setSkippedTaskPrefix("m-");
    }
  }

  /**
   * In a job with reducers, a restarted application master keeps the finished maps without calling
   * recoverTask for them. It assumes that maps have no output files.
   */
  static boolean skipsRecoveryOfMaps(Configuration conf) {
    return Attempts.jobAttempt(conf) > 1 && conf.getInt(MRJobConfig.NUM_REDUCES, 0) > 0
        && isMapReduce(conf);
  }

  /**
   * Whether the job mixes the two APIs, and gets the committer of the mapreduce API. LocalJobRunner
   * chooses the job's committer by the mapper, and an application master by the reducer.
   */
  static boolean commitsOldTasksWithNewApi(JobContext job) {
    Configuration conf = job.getConfiguration();
    boolean isNewMapper = conf.getBoolean(NEW_MAPPER, false);
    boolean isNewReducer = conf.getBoolean(NEW_REDUCER, false);
    return isMapReduce(conf) && conf.getInt(MRJobConfig.NUM_REDUCES, 1) > 0
        && isNewMapper != isNewReducer
        && (JobTokens.isLocal(job.getJobID()) ? isNewMapper : isNewReducer);
  }

  /** Another engine inherits the job directory if a MapReduce task launches it, as in Oozie. */
  private static boolean isMapReduce(Configuration conf) {
    return conf.get(MRJobConfig.MAPREDUCE_JOB_DIR) != null && SparkApplication.id(conf).isEmpty()
        && conf.get(JobTokens.SPARK_WRITE_UUID) == null
        && conf.get(JobTokens.TEZ_COMMITTER_UUID) == null;
  }

  /**
   * Whether the job was submitted with FileOutputFormat's check that the directory does not exist.
   * The job may then have waited in YARN's queue while another run committed.
   */
  static boolean wasAbsent(Configuration conf, Path destination, boolean isNewApi) {
    // Crunch commits each output of a job separately, and they may share one directory.
    if (conf.get("crunch.namedoutput") != null) {
      return false;
    }
    String checked = conf.get(FileOutputFormat.OUTDIR);
    if (checked == null || !Destination.qualify(new Path(checked), conf).equals(destination)) {
      return false;
    }
    if (isNewApi) {
      String format =
          conf.getTrimmed(MRJobConfig.OUTPUT_FORMAT_CLASS_ATTR, TextOutputFormat.class.getName());
      return inheritsCheck(conf, format, LazyOutputFormat.class, FileOutputFormat.class);
    }
    String format = conf.getTrimmed(
        "mapred.output.format.class", org.apache.hadoop.mapred.TextOutputFormat.class.getName());
    return inheritsCheck(conf, format, org.apache.hadoop.mapred.lib.LazyOutputFormat.class,
        org.apache.hadoop.mapred.FileOutputFormat.class);
  }

  private static boolean inheritsCheck(
      Configuration conf, String format, Class<?> lazyFormat, Class<?> fileFormat) {
    String checking = format.equals(lazyFormat.getName())
        ? conf.getTrimmed(LazyOutputFormat.OUTPUT_FORMAT, format) : format;
    try {
      return Arrays.stream(conf.getClassByName(checking).getMethods())
          .filter(method -> method.getName().equals("checkOutputSpecs"))
          .allMatch(method -> method.getDeclaringClass() == fileFormat);
    } catch (ClassNotFoundException | LinkageError e) {
      // With the mapred API, only the tasks need the format and its libraries.
      return false;
    }
  }
}

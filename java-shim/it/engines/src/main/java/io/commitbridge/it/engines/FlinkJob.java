package io.commitbridge.it.engines;

import java.io.IOException;
import java.io.Serializable;
import java.time.Duration;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.io.OutputFormat;
import org.apache.flink.api.common.restartstrategy.RestartStrategies;
import org.apache.flink.api.dag.Pipeline;
import org.apache.flink.api.java.DataSet;
import org.apache.flink.api.java.ExecutionEnvironment;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.client.FlinkPipelineTranslationUtil;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.configuration.JobManagerOptions;
import org.apache.flink.configuration.RestOptions;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.configuration.TaskManagerOptions;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;

/**
 * Writes the numbers from {@code it.first} to {@code it.last} to each of {@code it.outputs}. All
 * jobs run on one session cluster.
 */
final class FlinkJob {
  private static MiniCluster cluster;

  private FlinkJob() {}

  static void run(JobConf conf) throws Exception {
    Configuration flink = new Configuration();
    flink.set(RestartStrategyOptions.RESTART_STRATEGY, "fixed-delay");
    flink.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS,
        conf.getInt("it.restarts", 0));
    flink.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_DELAY, Duration.ZERO);
    flink.set(CoreOptions.DEFAULT_PARALLELISM, conf.getInt("it.parallelism", 2));
    Pipeline pipeline =
        conf.getBoolean("it.datastream", false) ? dataStream(conf, flink) : dataSet(conf, flink);
    JobGraph graph = FlinkPipelineTranslationUtil.getJobGraph(FlinkJob.class.getClassLoader(),
        pipeline, flink, flink.get(CoreOptions.DEFAULT_PARALLELISM));
    if (conf.get("it.job-id") != null) {
      graph.setJobID(JobID.fromHexString(conf.get("it.job-id")));
    }
    cluster().executeJobBlocking(graph);
  }

  private static Pipeline dataSet(JobConf conf, Configuration flink) throws IOException {
    ExecutionEnvironment env = new ExecutionEnvironment(flink);
    env.setRestartStrategy(RestartStrategies.fixedDelayRestart(conf.getInt("it.restarts", 0), 0));
    DataSet<Tuple2<Long, String>> rows =
        env.generateSequence(conf.getLong("it.first", 0), conf.getLong("it.last", 99))
            .rebalance().map(new ToRow());
    for (String output : conf.getStrings("it.outputs")) {
      rows.output(format(conf, output));
    }
    return env.createProgramPlan();
  }

  private static Pipeline dataStream(JobConf conf, Configuration flink) throws IOException {
    StreamExecutionEnvironment env = new StreamExecutionEnvironment(flink);
    env.setRuntimeMode(RuntimeExecutionMode.BATCH);
    DataStream<Tuple2<Long, String>> rows =
        env.fromSequence(conf.getLong("it.first", 0), conf.getLong("it.last", 99))
            .rebalance().map(new ToRow());
    for (String output : conf.getStrings("it.outputs")) {
      rows.writeUsingOutputFormat(format(conf, output));
    }
    return env.getStreamGraph();
  }

  private static MiniCluster cluster() throws Exception {
    if (cluster == null) {
      Configuration flink = new Configuration();
      flink.set(RestOptions.BIND_ADDRESS, "127.0.0.1");
      flink.set(JobManagerOptions.BIND_HOST, "127.0.0.1");
      flink.set(TaskManagerOptions.BIND_HOST, "127.0.0.1");
      cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
          .setConfiguration(flink).withRandomPorts()
          .setCommonBindAddress("127.0.0.1").setNumSlotsPerTaskManager(3).build());
      cluster.start();
    }
    return cluster;
  }

  private static OutputFormat<Tuple2<Long, String>> format(JobConf conf, String output)
      throws IOException {
    JobConf own = new JobConf(conf);
    FileOutputFormat.setOutputPath(own, new Path(output));
    Fault fault = new Fault(conf.getInt("it.failures", 0));
    return conf.get("it.api").equals("mapred")
        ? new OldFormat(own, fault) : new NewFormat(Job.getInstance(own), fault);
  }

  private static final class ToRow implements MapFunction<Long, Tuple2<Long, String>> {
    @Override
    public Tuple2<Long, String> map(Long number) {
      return Tuple2.of(number, "row");
    }
  }

  /** Fails the first executions of the last subtask after they have written some rows. */
  private static final class Fault implements Serializable {
    private final int failures;
    private int rows;

    Fault(int failures) {
      this.failures = failures;
    }

    void beforeRow(RuntimeContext task) throws IOException {
      if (task.getIndexOfThisSubtask() == task.getNumberOfParallelSubtasks() - 1
          && task.getAttemptNumber() < failures && ++rows > 5) {
        throw new IOException("The task fails on purpose");
      }
    }
  }

  private static final class OldFormat
      extends org.apache.flink.api.java.hadoop.mapred.HadoopOutputFormat<Long, String> {
    private final Fault fault;

    OldFormat(JobConf conf, Fault fault) {
      super(new org.apache.hadoop.mapred.TextOutputFormat<>(), conf);
      this.fault = fault;
    }

    @Override
    public void writeRecord(Tuple2<Long, String> row) throws IOException {
      fault.beforeRow(getRuntimeContext());
      super.writeRecord(row);
    }
  }

  private static final class NewFormat
      extends org.apache.flink.api.java.hadoop.mapreduce.HadoopOutputFormat<Long, String> {
    private final Fault fault;

    NewFormat(Job job, Fault fault) {
      super(new TextOutputFormat<>(), job);
      this.fault = fault;
    }

    @Override
    public void writeRecord(Tuple2<Long, String> row) throws IOException {
      fault.beforeRow(getRuntimeContext());
      super.writeRecord(row);
    }
  }
}

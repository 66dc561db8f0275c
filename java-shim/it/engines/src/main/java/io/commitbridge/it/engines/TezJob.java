package io.commitbridge.it.engines;

import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.apache.tez.client.TezClient;
import org.apache.tez.common.TezUtils;
import org.apache.tez.dag.api.DAG;
import org.apache.tez.dag.api.DataSinkDescriptor;
import org.apache.tez.dag.api.ProcessorDescriptor;
import org.apache.tez.dag.api.TezConfiguration;
import org.apache.tez.dag.api.Vertex;
import org.apache.tez.dag.api.client.DAGStatus;
import org.apache.tez.mapreduce.output.MROutput;
import org.apache.tez.mapreduce.processor.SimpleMRProcessor;
import org.apache.tez.runtime.api.LogicalOutput;
import org.apache.tez.runtime.api.ProcessorContext;
import org.apache.tez.runtime.library.api.KeyValueWriter;

/**
 * Runs a DAG of two vertices with two tasks each. The tasks write the numbers from 0 to 99. The
 * first of {@code it.outputs} is shared by both vertices. Each further output is written by the
 * first vertex only. All DAGs run in one session, so their Hadoop JobIDs and attempt ids repeat.
 */
public final class TezJob {
  private static TezClient session;
  private static int dags;

  private TezJob() {}

  static void run(JobConf conf) throws Exception {
    DAG dag = DAG.create("dag-" + ++dags);
    Vertex first = vertex("first", conf);
    Vertex second = vertex("second", conf);
    dag.addVertex(first).addVertex(second);
    String[] outputs = conf.getStrings("it.outputs");
    if (conf.getBoolean("it.group", true)) {
      dag.createVertexGroup("both", first, second).addDataSink("shared", sink(conf, outputs[0]));
    } else {
      first.addDataSink("of-first", sink(conf, outputs[0]));
      second.addDataSink("of-second", sink(conf, outputs[0]));
    }
    for (int i = 1; i < outputs.length; i++) {
      first.addDataSink("output-" + i, sink(conf, outputs[i]));
    }
    DAGStatus status = session().submitDAG(dag).waitForCompletion();
    if (status.getState() != DAGStatus.State.SUCCEEDED) {
      throw new IOException("The DAG failed: " + status.getDiagnostics());
    }
  }

  private static TezClient session() throws Exception {
    if (session == null) {
      TezConfiguration conf = new TezConfiguration();
      conf.setBoolean(TezConfiguration.TEZ_LOCAL_MODE, true);
      conf.setBoolean(TezConfiguration.TEZ_LOCAL_MODE_WITHOUT_NETWORK, true);
      conf.setBoolean(TezConfiguration.TEZ_IGNORE_LIB_URIS, true);
      conf.setBoolean(TezConfiguration.TEZ_AM_WEBSERVICE_ENABLE, false);
      conf.setBoolean(TezConfiguration.DAG_RECOVERY_ENABLED, false);
      conf.setInt(TezConfiguration.TEZ_AM_INLINE_TASK_EXECUTION_MAX_TASKS, 2);
      conf.setInt(TezConfiguration.TEZ_AM_TASK_MAX_FAILED_ATTEMPTS, 2);
      conf.setInt(TezConfiguration.TEZ_AM_SESSION_MIN_HELD_CONTAINERS, 0);
      conf.setInt(TezConfiguration.TEZ_SESSION_AM_DAG_SUBMIT_TIMEOUT_SECS, -1);
      conf.set(TezConfiguration.TEZ_AM_STAGING_DIR, System.getProperty("java.io.tmpdir") + "/tez");
      session = TezClient.create("session", conf, true);
      session.start();
    }
    session.waitTillReady();
    return session;
  }

  private static Vertex vertex(String name, JobConf conf) throws IOException {
    Configuration own = new Configuration(false);
    own.setInt("it.failures", name.equals("second") ? conf.getInt("it.failures", 0) : 0);
    own.setInt("it.first", name.equals("second") ? 50 : 0);
    return Vertex.create(name, ProcessorDescriptor.create(Rows.class.getName())
        .setUserPayload(TezUtils.createUserPayloadFromConf(own)), 2);
  }

  private static DataSinkDescriptor sink(JobConf conf, String output) {
    Class<?> format = conf.get("it.api").equals("mapred")
        ? org.apache.hadoop.mapred.TextOutputFormat.class : TextOutputFormat.class;
    return MROutput.createConfigBuilder(new Configuration(conf), format, output).build();
  }

  /** Writes 25 rows to each output. The first attempts of task 0 fail after their commitTask. */
  public static final class Rows extends SimpleMRProcessor {
    private Configuration conf;

    public Rows(ProcessorContext context) {
      super(context);
    }

    @Override
    public void run() throws Exception {
      conf = TezUtils.createConfFromUserPayload(getContext().getUserPayload());
      int first = conf.getInt("it.first", 0) + 25 * getContext().getTaskIndex();
      for (LogicalOutput output : getOutputs().values()) {
        KeyValueWriter writer = (KeyValueWriter) output.getWriter();
        for (int row = first; row < first + 25; row++) {
          writer.write(row, "row");
        }
      }
    }

    @Override
    protected void postOp() throws Exception {
      super.postOp();
      if (getContext().getTaskIndex() == 0
          && getContext().getTaskAttemptNumber() < conf.getInt("it.failures", 0)) {
        throw new IOException("The task fails on purpose");
      }
    }
  }
}

package io.commitbridge.internal.spark.setup;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.SparkField;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkContext$;
import org.apache.spark.internal.io.HadoopMapRedWriteConfigUtil;
import org.apache.spark.internal.io.HadoopMapReduceCommitProtocol;
import org.apache.spark.internal.io.HadoopWriteConfigUtil;
import org.apache.spark.scheduler.ActiveJob;
import org.apache.spark.scheduler.ResultStage;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.util.SerializableConfiguration;
import org.apache.spark.util.SerializableJobConf;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * RDD writes to bridged destinations that don't go through Commitbridge. Spark asks nobody before
 * them, and an output format may make a committer of its own, as Parquet's do. So all that can be
 * done is to say it, once for each cause: the function that the write's job runs has
 * its committer.
 */
public final class RddWrites extends SparkListener {
  private static final Logger LOG = LoggerFactory.getLogger(RddWrites.class);
  private static final String FACTORY = "spark.hadoop.mapreduce.outputcommitter.factory.";
  private static final Set<SparkContext> WATCHED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private final SparkContext context;
  private final Set<String> said = new HashSet<>();

  private RddWrites(SparkContext context) {
    this.context = context;
  }

  /** Watches the application of this JVM. Returns false if it has no active context yet. */
  public static boolean watch() {
    Option<SparkContext> active = SparkContext$.MODULE$.getActive();
    if (active.isDefined()) {
      watch(active.get());
    }
    return active.isDefined();
  }

  /** Watches this application, once. */
  public static void watch(SparkContext context) {
    if (WATCHED.add(context)) {
      context.addSparkListener(new RddWrites(context));
    }
  }

  @Override
  public void onJobStart(SparkListenerJobStart start) {
    try {
      Option<ActiveJob> job = context.dagScheduler().jobIdToActiveJob().get(start.jobId());
      if (job.isDefined() && job.get().finalStage() instanceof ResultStage) {
        look(((ResultStage) job.get().finalStage()).func());
      }
    } catch (RuntimeException | LinkageError e) {
      LOG.debug("Could not inspect the committer of an RDD job: {}", e.toString());
    }
  }

  private void look(Object function) {
    if (!function.getClass().getName().contains("SparkHadoopWriter")) {
      return;
    }
    List<Object> captured = ByName.captured(function);
    for (Object protocol : captured) {
      if (protocol instanceof HadoopMapReduceCommitProtocol) {
        OutputCommitter committer = (OutputCommitter) SparkField.PROTOCOL_COMMITTER.read(protocol);
        String path = (String) SparkField.PROTOCOL_PATH.read(protocol);
        Configuration conf = configuration(captured);
        if (!conf.getTrimmed(ConfKeys.ENDPOINTS, "").isEmpty()
            && !SparkSettings.isOurs(committer.getClass()) && Destination.isBridged(path, conf)
            && said.add(committer.getClass().getName() + remedy(committer, path))) {
          LOG.warn("The RDD write to {} doesn't go through Commitbridge, although {} is set: its"
              + " committer is {}. {}", path, ConfKeys.ENDPOINTS, committer.getClass().getName(),
              remedy(committer, path));
        }
      }
    }
  }

  /** The write's own configuration, which may have another default filesystem or endpoints. */
  private Configuration configuration(List<Object> values) {
    Configuration conf = new Configuration(context.hadoopConfiguration());
    for (Object captured : values) {
      if (captured instanceof HadoopWriteConfigUtil) {
        Configuration own = captured instanceof HadoopMapRedWriteConfigUtil
            ? ((SerializableJobConf) SparkField.MAPRED_CONF.read(captured)).value()
            : ((SerializableConfiguration) SparkField.MAPREDUCE_CONF.read(captured)).value();
        own.forEach(entry -> conf.set(entry.getKey(), entry.getValue()));
      }
    }
    return conf;
  }

  private static String remedy(OutputCommitter committer, String path) {
    if (committer.getClass().getName().startsWith("org.apache.parquet.")) {
      return "Parquet's output formats create their own committer. Use"
          + " io.commitbridge.BridgeParquetOutputFormat instead";
    }
    if (committer instanceof org.apache.hadoop.mapred.OutputCommitter) {
      return "Set spark.hadoop.mapred.output.committer.class"
          + " to io.commitbridge.mapred.BridgeOutputCommitter";
    }
    String scheme = new Path(path).toUri().getScheme();
    String fix = scheme != null ? "Set " + FACTORY + "scheme." + scheme
        : "The path has no scheme, so Hadoop ignores the factory keys of all schemes. Write the"
            + " path with its scheme, or set " + FACTORY + "class";
    return fix + " to io.commitbridge.BridgeCommitterFactory";
  }
}

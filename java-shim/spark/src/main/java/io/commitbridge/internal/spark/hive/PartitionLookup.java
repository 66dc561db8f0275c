package io.commitbridge.internal.spark.hive;

import io.commitbridge.internal.engine.Threads;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkEnv;
import org.apache.spark.rpc.RpcCallContext;
import org.apache.spark.rpc.RpcEndpoint;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcEnv;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.util.RpcUtils;
import scala.PartialFunction;
import scala.Tuple2;
import scala.concurrent.duration.FiniteDuration;
import scala.reflect.ClassTag$;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Lets tasks ask the driver for the directory of a dynamic partition, over Spark's own RPC. A file
 * is uploaded to its final key, but only the task knows which partitions it writes.
 */
public final class PartitionLookup implements RpcEndpoint {
  private static final String PREFIX = "commitbridge-partitions-";

  private final RpcEnv rpc = SparkEnv.get().rpcEnv();
  private final BlockingQueue<Tuple2<String, RpcCallContext>> waiting = new LinkedBlockingQueue<>();
  private final HiveCommit commit;
  /** A slow metastore must not block the threads that deliver Spark's other messages. */
  private final ThreadPoolExecutor worker = Threads.pool(1);
  private final RpcEndpointRef registration;

  /** Starts to answer the tasks of a job. Call it on the driver. */
  public PartitionLookup(String jobId, HiveCommit commit) {
    this.commit = commit;
    // A thread that starts here inherits the statement's user and session.
    worker.prestartCoreThread();
    registration = rpc.setupEndpoint(PREFIX + jobId, this);
  }

  /** Returns the directory in which a task of the job must write a dynamic partition. */
  public static Path ask(String jobId, String dynamicPart) {
    SparkEnv env = SparkEnv.get();
    // Another statement may hold Spark's only metastore client for as long as Hive copies files.
    RpcTimeout timeout = new RpcTimeout(
        new FiniteDuration(1, TimeUnit.DAYS), "Commitbridge's partition lookup");
    URI directory = RpcUtils.makeDriverRef(PREFIX + jobId, env.conf(), env.rpcEnv())
        .askSync(dynamicPart, timeout, ClassTag$.MODULE$.<URI>apply(URI.class));
    return new Path(directory);
  }

  /** Stops answering. It may be called more than once. */
  public void close() {
    rpc.stop(registration);
    worker.shutdown();
  }

  @Override
  public RpcEnv rpcEnv() {
    return rpc;
  }

  @Override
  public PartialFunction<Object, BoxedUnit> receiveAndReply(RpcCallContext caller) {
    return new AbstractPartialFunction<Object, BoxedUnit>() {
      @Override
      public boolean isDefinedAt(Object message) {
        return message instanceof String;
      }

      @Override
      public BoxedUnit apply(Object message) {
        waiting.add(new Tuple2<>((String) message, caller));
        worker.execute(PartitionLookup.this::answerWaiting);
        return BoxedUnit.UNIT;
      }
    };
  }

  /** All questions that arrived during one metastore call share the next one. */
  private void answerWaiting() {
    List<Tuple2<String, RpcCallContext>> batch = new ArrayList<>();
    waiting.drainTo(batch);
    try {
      Map<String, Path> directories =
          commit.assign(batch.stream().map(Tuple2::_1).collect(Collectors.toSet()));
      batch.forEach(it -> it._2().reply(directories.get(it._1()).toUri()));
    } catch (Throwable e) {
      // Executors may lack the class of Hive's exception, so only its text is sent.
      batch.forEach(it -> it._2().sendFailure(new IOException(
          "The driver could not read partition " + it._1() + " from the metastore: " + e)));
    }
  }
}

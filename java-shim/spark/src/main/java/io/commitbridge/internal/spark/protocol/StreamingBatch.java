package io.commitbridge.internal.spark.protocol;

import com.google.common.primitives.Longs;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.Interrupts;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.io.IOException;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.sql.SparkSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.Tuple3;
import scala.collection.Iterator;
import scala.collection.immutable.Seq;

/**
 * One run of a batch of a streaming query: a job whose files the sink's log names once they are
 * published. The driver makes it, and each task gets a serialised copy.
 *
 * <p>Where a driver dies before the log has the batch, Spark runs it again. The new run finds the
 * jobs of those before it by their names, which follow from the query, the destination, the batch
 * and the number of the run, and ends them. Files that they have published are kept, because a
 * crash before the log entry looks the same as a log that was deleted. See
 * docs/design/spark.md#what-the-jar-deletes.
 */
public final class StreamingBatch implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(StreamingBatch.class);
  /** What setupJob answers where a run had the name before. */
  private static final List<String> USED =
      Arrays.asList("JOB_EXISTS", "JOB_ABORTED", "JOB_COMMITTED", "JOB_SUPERSEDED");

  private final DaemonProtocol protocol;
  private final String path;
  /** Where a task writes its files, and where they belong. */
  private transient Map<Path, Path> written;

  private StreamingBatch(DaemonProtocol protocol, String path) {
    this.protocol = protocol;
    this.path = path;
  }

  /**
   * Sets the job up, after it has ended those of earlier runs.
   *
   * @param query the query's id, which lasts as long as its checkpoint
   * @param path the destination
   * @param batch the batch's number
   */
  public static StreamingBatch setUp(JobContext context, String query, String path, String batch)
      throws IOException {
    String destination = Destination.qualify(new Path(path), context.getConfiguration()).toString();
    List<String> published = new ArrayList<>();
    DaemonProtocol aborted = null;
    String abortedId = null;
    for (int run = 0;; run++) {
      String id = id(String.join("\n", query, destination, batch, Integer.toString(run)));
      DaemonProtocol protocol = DaemonProtocol.ofBatch(id, destination);
      try {
        protocol.setUp(context);
      } catch (CommitbridgeException e) {
        if (!USED.contains(e.getReason())) {
          throw e;
        }
        LOG.info("Batch {} ran before but is not in the sink's log, so it is written again:"
            + " token={} reason={}", batch, id, e.getReason());
        if (e.getReason().equals("JOB_ABORTED")) {
          aborted = protocol;
          abortedId = id;
        } else if (protocol.endLeftJob(context)) {
          published.add(id);
        }
        continue;
      }
      if (aborted != null) {
        // Its daemon may have died too, in the midst of it. Those before were looked at by later runs.
        if (aborted.endLeftJob(context)) {
          published.add(abortedId);
        }
      }
      if (!published.isEmpty()) {
        LOG.warn("Batch {} was published before, but it is not in the sink's log. Its files are"
            + " kept, so readers that list {} may see rows twice: tokens={}", batch, destination,
            String.join(",", published));
      }
      return new StreamingBatch(protocol, destination);
    }
  }

  /** The id that this thread's query keeps as long as its checkpoint; a new one if there is no query. */
  public static String queryId() {
    Option<SparkSession> session = SparkSession.getActiveSession();
    String id = session.isEmpty() ? null : RunningStatement.streamId(session.get());
    return id == null ? UUID.randomUUID().toString() : id;
  }

  /** Derives a UUID. Java's own method for that needs MD5. */
  private static String id(String text) {
    long high = Long.parseUnsignedLong(Settings.shortHash("high\n" + text), 16);
    long low = Long.parseUnsignedLong(Settings.shortHash("low\n" + text), 16);
    return new UUID(high & ~0xF000L | 0x8000L, low & ~(3L << 62) | 1L << 63).toString();
  }

  /**
   * Publishes the attempts that the messages name, then has the log name their files.
   *
   * @param log is given the files; what it throws fails the batch
   */
  public void commitJob(JobContext context, Iterator<TaskCommitMessage> commits,
      Consumer<List<FileStatus>> log) throws IOException {
    List<byte[]> attempts = new ArrayList<>();
    Map<String, Long> files = new LinkedHashMap<>();
    while (commits.hasNext()) {
      Tuple3<?, ?, ?> message = (Tuple3<?, ?, ?>) commits.next().obj();
      attempts.add((byte[]) message._1());
      String[] paths = (String[]) message._2();
      for (int i = 0; i < paths.length; i++) {
        files.put(paths[i], ((long[]) message._3())[i]);
      }
    }
    protocol.publish(context, attempts);
    // A query that is stopped in the midst of it has its batch whole, or its next start writes it again.
    Interrupts.putOff(() -> log.accept(statuses(files, context.getConfiguration())));
  }

  /** As the destination's FileSystem would give them, without asking the store. */
  private List<FileStatus> statuses(Map<String, Long> files, Configuration conf) throws IOException {
    Path directory = new Path(path);
    long blockSize = directory.getFileSystem(conf).getDefaultBlockSize(directory);
    long now = System.currentTimeMillis();
    List<FileStatus> statuses = new ArrayList<>(files.size());
    files.forEach((file, length) ->
        statuses.add(new FileStatus(length, false, 1, blockSize, now, new Path(file))));
    return statuses;
  }

  /** The commit messages of Spark's own protocol, which puts what they hold into the log. */
  public static Seq<TaskCommitMessage> messages(List<FileStatus> files) {
    List<Object> entries = new ArrayList<>();
    files.forEach(file -> entries.add(SparkMethod.NEW_SINK_ENTRY.callStatic(file)));
    return ByName.seq(Collections.singletonList(new TaskCommitMessage(ByName.seq(entries))));
  }

  public void abortJob(JobContext context) {
    protocol.abortJob(context);
  }

  public void setupTask(TaskAttemptContext context) {
    written = new LinkedHashMap<>();
    protocol.setupTask(context);
  }

  public String newTaskTempFile(
      TaskAttemptContext context, Option<String> dir, FileNameSpec spec) {
    String file = protocol.newTaskTempFile(context, dir, spec);
    Path directory = dir.isEmpty() ? new Path(path) : new Path(path, dir.get());
    written.put(new Path(file), new Path(directory, new Path(file).getName()));
    return file;
  }

  /** The message also says which files were committed, for the log. */
  public TaskCommitMessage commitTask(TaskAttemptContext context) throws IOException {
    Map<String, Long> files = new LinkedHashMap<>();
    for (Map.Entry<Path, Path> file : written.entrySet()) {
      FileSystem fs = file.getKey().getFileSystem(context.getConfiguration());
      // A format may make none where it has no rows.
      if (fs.exists(file.getKey())) {
        files.put(file.getValue().toString(), fs.getFileStatus(file.getKey()).getLen());
      } else if (fs.exists(file.getKey().getParent()) && fs.listStatus(
          file.getKey().getParent(), other -> !written.containsKey(other)).length > 0) {
        throw new IOException("The task was not committed, because its format wrote another file"
            + " in place of " + file.getValue() + ". The sink's log would not list that file."
            + " Change the format to write to the path that Spark gives it");
      }
    }
    // Every serializer of Spark's takes tuples of these arrays, even Kryo with required registration.
    return new TaskCommitMessage(new Tuple3<>(protocol.commitTask(context).obj(),
        files.keySet().toArray(new String[0]), Longs.toArray(files.values())));
  }

  public void abortTask(TaskAttemptContext context) {
    protocol.abortTask(context);
  }
}

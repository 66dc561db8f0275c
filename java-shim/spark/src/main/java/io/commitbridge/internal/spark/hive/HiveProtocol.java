package io.commitbridge.internal.spark.hive;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.IdempotencyKey;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.PortableProtocol;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.HiveInsert.Kind;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import org.apache.spark.internal.io.FileNameSpec;
import scala.Option;
import scala.Tuple2;
import scala.collection.Iterator;

/**
 * The commit protocol of a bridged {@link HiveInsert}. Spark names Hive's staging directory as the
 * destination. This protocol writes the files to the table's own directories instead.
 */
public final class HiveProtocol extends PortableProtocol {
  private static final long serialVersionUID = 1L;

  private final String jobId;
  private final PortableProtocol job;
  private final transient RunningWrite write;
  /** The dynamic partitions that this task attempt wrote, with their directories. */
  private transient Map<String, Path> written;
  private transient HiveCommit commit;
  /** Null unless this is the driver of a dynamic insert. */
  private transient PartitionLookup lookup;

  /** Wraps the protocol of a job whose destination is {@link HiveInsert#directory}. */
  public HiveProtocol(RunningWrite write, PortableProtocol job) {
    jobId = write.id;
    this.write = write;
    this.job = job;
  }

  @Override
  public void setupJob(JobContext context) {
    Configuration conf = context.getConfiguration();
    HiveInsert insert = new HiveInsert(conf);
    if (insert.isOverwrite() && insert.kind() == Kind.STATIC) {
      job.deleteWithJob(null, insert.directory(), true);
    } else if (insert.isOverwrite() && insert.kind() == Kind.UNPARTITIONED) {
      // Hive keeps the hidden files in a table's directory, and so does this conflict mode.
      conf.set(ConfKeys.CONFLICT_MODE, "replace");
    }
    Undeclared.run(() -> {
      if (insert.isOverwrite() && insert.kind() != Kind.DYNAMIC) {
        IdempotencyKey.refuse(insert.directory(), conf, IdempotencyKey.OVERWRITES);
      }
      Destination.requireBridged(insert.directory(), conf);
      commit = new HiveCommit(jobId, conf);
    });
    job.setupJob(context);
    if (insert.kind() == Kind.DYNAMIC) {
      lookup = new PartitionLookup(jobId, commit);
    }
  }

  private void closeLookup() {
    if (lookup != null) {
      lookup.close();
    }
  }

  @Override
  public void commitJob(JobContext context, Iterator<TaskCommitMessage> commits) {
    closeLookup();
    List<TaskCommitMessage> attempts = new ArrayList<>();
    Set<String> partitions = new TreeSet<>();
    while (commits.hasNext()) {
      Tuple2<?, ?> message = (Tuple2<?, ?>) commits.next().obj();
      attempts.add(new TaskCommitMessage(message._1()));
      Collections.addAll(partitions, (String[]) message._2());
    }
    Undeclared.run(() -> {
      if (commit.prepare(partitions)) {
        job.commitJob(context, ByName.seq(attempts).iterator());
        commit.finish(write.namedInCatalog);
      } else {
        job.abortJob(context);
      }
    });
  }

  @Override
  public void abortJob(JobContext context) {
    closeLookup();
    job.abortJob(context);
  }

  @Override
  public void setupTask(TaskAttemptContext context) {
    written = new HashMap<>();
    job.setupTask(context);
  }

  @Override
  public String newTaskTempFile(TaskAttemptContext context, Option<String> dir, String ext) {
    return newTaskTempFile(context, dir, new FileNameSpec("", ext));
  }

  @Override
  public String newTaskTempFile(TaskAttemptContext context, Option<String> dir, FileNameSpec spec) {
    if (dir.isDefined()) {
      Path directory = written.computeIfAbsent(dir.get(), part -> PartitionLookup.ask(jobId, part));
      Path destination = new HiveInsert(context.getConfiguration()).directory();
      if (!directory.equals(new Path(destination, dir.get()))) {
        return job.newTaskTempFileAbsPath(context, directory.toString(), spec);
      }
    }
    return job.newTaskTempFile(context, dir, spec);
  }

  @Override
  public String newTaskTempFileAbsPath(TaskAttemptContext context, String absoluteDir, String ext) {
    throw new UnsupportedOperationException("newTaskTempFileAbsPath is not supported for Hive"
        + " inserts");
  }

  @Override
  public TaskCommitMessage commitTask(TaskAttemptContext context) {
    return new TaskCommitMessage(
        new Tuple2<>(job.commitTask(context).obj(), written.keySet().toArray(new String[0])));
  }

  @Override
  public void abortTask(TaskAttemptContext context) {
    job.abortTask(context);
  }
}

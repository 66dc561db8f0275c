package io.commitbridge.internal.upload;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.engine.Destination;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;

/**
 * Follows a task of the mapred API that changes {@code mapreduce.task.output.dir}. With Hadoop's
 * committer, a format writes to the directory that its JobConf names. The commit then publishes the
 * content of the directory that the task's own JobConf names at that time. So a change in a copy
 * moves a format's files, but a change in the task's JobConf moves them only if it is undone.
 */
public final class WorkDirectories {
  /** Each format creates its own committer. The task's committer keeps the key alive. */
  private static final Map<WorkPath, WorkDirectories> OF_ATTEMPT =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Configuration task;
  /** The directories of the task's JobConf whose files went to the top of the work path instead. */
  private final Set<Path> replaced = ConcurrentHashMap.newKeySet();

  private WorkDirectories(Configuration task) {
    this.task = task;
  }

  /** Notes the attempt's own configuration, for as long as the caller holds {@code work}. */
  public static void begin(WorkPath work, Configuration task) {
    OF_ATTEMPT.remove(work);
    OF_ATTEMPT.put(work, new WorkDirectories(task));
  }

  /** Returns the directory for a format whose JobConf is that of the context. */
  public static Path forFormat(WorkPath work, Path workPath, TaskAttemptContext context) {
    WorkDirectories attempt = OF_ATTEMPT.get(work);
    Path asked = configured(context.getConfiguration(), workPath);
    if (attempt == null || asked == null || asked.equals(workPath)) {
      return workPath;
    }
    boolean isBelowWorkPath = isWithin(workPath, asked);
    if (!isBelowWorkPath && (WorkPath.SCHEME.equals(asked.toUri().getScheme())
        || asked.equals(new Path(work.destination)))) {
      // Another output's work path was inherited, or the files end up in the destination anyway.
      return workPath;
    }
    Path own = configured(attempt.task, workPath);
    if (own == null || own.equals(workPath) || !isWithin(own, asked)) {
      return asked;
    }
    if (isBelowWorkPath) {
      // An upload needs its final name now, but only the commit shows whether the change is undone.
      return inHadoopsWorkPath(asked, work, workPath, context);
    }
    attempt.replaced.add(asked);
    return workPath;
  }

  /**
   * Returns the directory in Hadoop's work path that the commit must take for the top of the work
   * path, or null.
   *
   * @throws CommitbridgeException if the commit would publish files that were meant for elsewhere
   */
  public static Path forCommit(WorkPath work, Path workPath, TaskAttemptContext context)
      throws IOException {
    WorkDirectories attempt = OF_ATTEMPT.get(work);
    if (attempt == null) {
      return null;
    }
    Path own = configured(attempt.task, workPath);
    for (Path directory : attempt.replaced) {
      if (!isWithin(own, directory)) {
        throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "Cannot commit the"
            + " task, because the files that it has written for " + directory + " would land in "
            + work.destination + ". The task set " + MRJobConfig.TASK_OUTPUT_DIR + " in its own"
            + " JobConf and changed it again. Set that property in a copy of the JobConf instead");
      }
    }
    return isWithin(workPath, own) && !own.equals(workPath)
        ? inHadoopsWorkPath(own, work, workPath, context) : null;
  }

  /** Returns the work directory that the configuration names, or null. */
  public static Path configured(Configuration conf) {
    String configured = conf.get(MRJobConfig.TASK_OUTPUT_DIR, "");
    return configured.isEmpty() ? null : Destination.qualify(new Path(configured), conf);
  }

  /** Also recognizes the work path if it has lost its scheme. */
  private static Path configured(Configuration conf, Path workPath) {
    Path directory = configured(conf);
    Path bare = directory == null ? null : Path.getPathWithoutSchemeAndAuthority(directory);
    return isWithin(Path.getPathWithoutSchemeAndAuthority(workPath), bare)
        ? new Path(workPath, bare) : directory;
  }

  /** Whether the path is the parent, or is below it. */
  public static boolean isWithin(Path parent, Path path) {
    return path != null && (path.equals(parent) || isWithin(parent, path.getParent()));
  }

  private static Path inHadoopsWorkPath(
      Path directory, WorkPath work, Path workPath, TaskAttemptContext context) {
    Path hadoops = FileOutputCommitter.getTaskAttemptPath(context, new Path(work.destination));
    return new Path(hadoops + directory.toString().substring(workPath.toString().length()));
  }
}

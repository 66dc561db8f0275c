package io.commitbridge.internal.committer;

import static io.commitbridge.internal.upload.WorkDirectories.configured;
import static io.commitbridge.internal.upload.WorkDirectories.isWithin;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.SparkApplication;
import io.commitbridge.internal.engine.Threads;
import io.commitbridge.internal.upload.WorkDirectories;
import io.commitbridge.internal.upload.WorkPath;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.JobID;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.security.AccessControlException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the files that a job's tasks write below Hadoop's own work path ({@code _temporary})
 * although Commitbridge commits the job. Output formats do this if they construct a
 * FileOutputCommitter to get a path, as those of Parquet and HCatalog do.
 *
 * <p>Other jobs may use the same {@code _temporary}, so only directories that are named after this
 * job's attempts are read or deleted.
 */
public final class HadoopWorkPaths {
  private static final Logger LOG = LoggerFactory.getLogger(HadoopWorkPaths.class);
  private static final String TEMPORARY = FileOutputCommitter.PENDING_DIR_NAME;

  private final Path destination;
  /** Hadoop's committer of the mapred API follows {@code mapreduce.task.output.dir}. */
  private final boolean isOldApi;
  /** The attempt that was set up. {@link WorkDirectories} knows it only while it is held. */
  private WorkPath task;
  private volatile long writesBeforeTask;
  private volatile boolean taskWasAborted;

  public HadoopWorkPaths(Path destination) {
    this(destination, false);
  }

  HadoopWorkPaths(Path destination, boolean isOldApi) {
    this.destination = destination;
    this.isOldApi = isOldApi;
  }

  /** Returns the directory that FileOutputCommitter of the job's API gives to the attempt. */
  public Path of(TaskAttemptContext context) {
    Path configured = isOldApi ? configured(context.getConfiguration()) : null;
    return configured != null
        ? configured : FileOutputCommitter.getTaskAttemptPath(context, destination);
  }

  /** Returns the directory for a format that writes to Commitbridge's work path by default. */
  Path forFormat(WorkPath work, Path workPath, TaskAttemptContext context) {
    return isOldApi ? WorkDirectories.forFormat(work, workPath, context) : workPath;
  }

  /** Returns the work directory that the program has set in the destination's bucket, or null. */
  private Path setByProgram(TaskAttemptContext context) {
    Path directory = configured(context.getConfiguration());
    if (directory == null || isWithin(directory, destination)) {
      return null;
    }
    boolean isKnownToApi = isOldApi || isWithin(new Path(destination, TEMPORARY), directory);
    return isKnownToApi && isWithin(new Path(destination, "/"), directory) ? directory : null;
  }

  /**
   * Whether the program has chosen a work directory for this attempt, as Cascading does. Such a
   * program may list or move the files there, so they must really be there.
   */
  boolean isChosenBy(TaskAttemptContext context) {
    Path directory = isOldApi ? setByProgram(context) : null;
    return directory != null && isNamedAfter(context, directory);
  }

  /** Only such a directory provably holds no file of another attempt. */
  private static boolean isNamedAfter(TaskAttemptContext context, Path directory) {
    return Pattern.compile(Pattern.quote(context.getTaskAttemptID().toString()) + "(?!\\d)")
        .matcher(directory.toString()).find();
  }

  /**
   * Spark sets a task up before the task writes, so earlier writes of the executor belong to other
   * tasks. Other engines make no such promise.
   */
  void setupTask(WorkPath work, TaskAttemptContext context) {
    if (isOldApi) {
      task = work;
      WorkDirectories.begin(task, context.getConfiguration());
    }
    if (!SparkApplication.id(context.getConfiguration()).isEmpty()) {
      writesBeforeTask = StoreWrites.count();
    }
  }

  /** Moves the attempt's files into its Commitbridge work path, so that they are committed too. */
  void moveInto(WorkPath work, Path workPath, TaskAttemptContext context) throws IOException {
    Path top = WorkDirectories.forCommit(work, workPath, context);
    if (StoreWrites.arePossible(destination, context.getConfiguration(), writesBeforeTask)) {
      refuseSharedDirectory(context);
      if (top != null) {
        move(Collections.singleton(top), workPath, context);
      }
      move(workPath, context);
    }
  }

  private void refuseSharedDirectory(TaskAttemptContext context) throws IOException {
    Path directory = isOldApi ? setByProgram(context) : null;
    if (directory == null || isNamedAfter(context, directory)) {
      return;
    }
    FileStatus[] children = list(destination.getFileSystem(context.getConfiguration()), directory);
    if (children != null && children.length > 0) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "Cannot commit the files"
          + " in " + directory + ", because other task attempts may write there too. Put the"
          + " attempt's ID into " + MRJobConfig.TASK_OUTPUT_DIR + ", or leave that property alone");
    }
  }

  /** As {@link #moveInto}, for a caller that has its own reason to expect files. */
  public void move(Path workPath, TaskAttemptContext context) throws IOException {
    move(directories(context), workPath, context);
  }

  private void move(Set<Path> directories, Path workPath, TaskAttemptContext context)
      throws IOException {
    FileSystem fs = destination.getFileSystem(context.getConfiguration());
    for (Path directory : directories) {
      FileStatus[] children = list(fs, directory);
      if (children == null) {
        continue;
      }
      int files = new TreeCopy(fs, workPath, context).copy(children);
      if (files > 0) {
        LOG.warn("An output format wrote {} file(s) to Hadoop's work path {} instead of the"
            + " committer's. They are committed with the task, at the cost of one more download and"
            + " upload. To avoid that for Parquet, use io.commitbridge.BridgeParquetOutputFormat.",
            files, directory);
      }
      delete(directory, context);
    }
  }

  public boolean areUsed(TaskAttemptContext context) throws IOException {
    FileSystem fs = destination.getFileSystem(context.getConfiguration());
    for (Path directory : directories(context)) {
      FileStatus[] children = list(fs, directory);
      if (children != null && children.length > 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns null if the task has no such directory. */
  private static FileStatus[] list(FileSystem fs, Path directory) throws IOException {
    try {
      return fs.listStatus(directory);
    } catch (FileNotFoundException | AccessDeniedException | AccessControlException e) {
      // A task that may not list the directory could not use FileOutputCommitter either.
      LOG.debug("The task has no files in {}: {}", directory, e.toString());
      return null;
    }
  }

  private Set<Path> directories(TaskAttemptContext context) {
    Set<Path> directories = new LinkedHashSet<>();
    directories.add(FileOutputCommitter.getTaskAttemptPath(context, destination));
    // The format may also have committed the task with its own FileOutputCommitter.
    directories.add(FileOutputCommitter.getCommittedTaskPath(context, destination));
    directories.addAll(ownDirectory(context));
    return directories;
  }

  /** The directory that the program has set, if it is this attempt's alone. */
  private Set<Path> ownDirectory(TaskAttemptContext context) {
    Path directory = setByProgram(context);
    return directory != null && isNamedAfter(context, directory)
        ? Collections.singleton(directory) : Collections.emptySet();
  }

  /** Deletes the attempt's files. If another process wrote them, the end of the job does that. */
  void abortTask(TaskAttemptContext context) {
    taskWasAborted = true;
    if (StoreWrites.arePossible(destination, context.getConfiguration(), writesBeforeTask)) {
      deleteAttempt(context);
    }
  }

  public void deleteAttempt(TaskAttemptContext context) {
    delete(FileOutputCommitter.getTaskAttemptPath(context, destination), context);
    ownDirectory(context).forEach(directory -> delete(directory, context));
  }

  private void delete(Path directory, TaskAttemptContext context) {
    try {
      FileSystem fs = destination.getFileSystem(context.getConfiguration());
      // On a disk, removing a parent could fail another task that is between creating that parent
      // and creating its own directory. There, the end of the job removes the parents.
      if (fs.delete(directory, true) && !"file".equals(destination.toUri().getScheme())
          && isWithin(destination, directory)) {
        deleteEmpty(fs, directory.getParent());
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("Could not delete {}. Delete it after the job has ended. Cause: {}", directory,
          e.toString());
    }
  }

  /**
   * Deletes what failed attempts have left. A successful job whose driver saw no failure skips this
   * step, because the first request of a connector takes seconds.
   */
  void endJob(JobContext context, boolean isAborted) {
    Configuration conf = context.getConfiguration();
    JobID job = context.getJobID();
    // Without an identifier (Spark SQL's driver, Flink), the names could be another job's.
    if (job == null || job.getJtIdentifier().isEmpty()) {
      return;
    }
    int last = Attempts.jobAttempt(conf);
    boolean sawFailure = isAborted || taskWasAborted || last > 1;
    // A count of -1 never matches, so only a missing connector rules the cleanup out.
    if (!StoreWrites.arePossible(destination, conf, sawFailure ? -1 : 0)) {
      return;
    }
    // YARN counts job attempts from 1. Other engines have only attempt 0.
    for (int number = Math.min(1, last); number <= last; number++) {
      deleteAttempts(new Path(destination, TEMPORARY + "/" + number + "/" + TEMPORARY), job, conf);
    }
  }

  private void deleteAttempts(Path attempts, JobID job, Configuration conf) {
    String prefix = job.toString().replaceFirst("^job", "attempt") + "_";
    try {
      FileSystem fs = destination.getFileSystem(conf);
      List<Path> leftovers = new ArrayList<>();
      for (FileStatus attempt : fs.listStatus(attempts)) {
        if (attempt.getPath().getName().startsWith(prefix)) {
          leftovers.add(attempt.getPath());
        }
      }
      Threads.forEach(leftovers, attempt -> fs.delete(attempt, true));
      deleteEmpty(fs, attempts);
    } catch (FileNotFoundException e) {
      LOG.debug("No task wrote to {}", attempts);
    } catch (IOException | RuntimeException e) {
      LOG.info("Could not check {} for files of failed attempts: {}", attempts, e.toString());
    }
  }

  /** For a driver that does not know the names of its attempts. */
  public void deleteEmptyParents(Configuration conf) {
    Path attempts =
        new Path(destination, TEMPORARY + "/" + Attempts.jobAttempt(conf) + "/" + TEMPORARY);
    try {
      deleteEmpty(destination.getFileSystem(conf), attempts);
    } catch (IOException e) {
      LOG.debug("Could not remove {}: {}", attempts, e.toString());
    }
  }

  /** Deletes a directory and its parents below the destination, as long as they are empty. */
  private void deleteEmpty(FileSystem fs, Path directory) {
    try {
      // Spark's staging directory exists only for the files below it.
      int kept = destination.depth() - (Destination.isStagingName(destination.getName()) ? 1 : 0);
      for (Path path = directory; path.depth() > kept; path = path.getParent()) {
        fs.delete(path, false);
      }
    } catch (IOException e) {
      LOG.debug("A parent of {} is still in use: {}", directory, e.toString());
    }
  }
}

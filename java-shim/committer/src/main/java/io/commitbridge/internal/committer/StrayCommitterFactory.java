package io.commitbridge.internal.committer;

import io.commitbridge.internal.engine.Destination;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;

/**
 * The committer factory within a task of Spark's commit protocol. Nothing calls the committer that
 * a format gets there, so its work path must be the one that the protocol checks.
 */
public final class StrayCommitterFactory extends PathOutputCommitterFactory {
  private static final String DIRECTORY = "commitbridge.internal.task.output-directory";
  private static final String FORMER_FACTORY = "commitbridge.internal.task.former-factory";
  /** One counter for the JVM, because a format may use a copy of its task's configuration. */
  private static final AtomicLong PATHS_GIVEN = new AtomicLong();

  /** Hadoop creates the factory by reflection. */
  public StrayCommitterFactory() {}

  public static void install(Configuration task) {
    String directory = task.get(FileOutputFormat.OUTDIR);
    if (directory != null && task.get(DIRECTORY) == null) {
      task.set(DIRECTORY, directory);
      task.set(FORMER_FACTORY, task.get(COMMITTER_FACTORY_CLASS, ""));
      task.set(COMMITTER_FACTORY_CLASS, StrayCommitterFactory.class.getName());
    }
  }

  /** Returns null outside a task of the commit protocol. */
  public static Path outputDirectory(Configuration conf) {
    String directory = conf.get(DIRECTORY);
    return directory == null ? null : Destination.qualify(new Path(directory), conf);
  }

  /** Whether a committer for this directory must use Hadoop's work path. Counts each such case. */
  static boolean diverts(Path directory, Configuration conf) {
    boolean isDiverted =
        directory != null && Destination.qualify(directory, conf).equals(outputDirectory(conf));
    if (isDiverted) {
      PATHS_GIVEN.incrementAndGet();
    }
    return isDiverted;
  }

  /** With algorithm 2, a format that commits its own task would publish its files at once. */
  public static FileOutputCommitter diverted(Path directory, TaskAttemptContext context)
      throws IOException {
    return new FileOutputCommitter(directory, new TaskAttemptContextImpl(
        VersionOne.of(context.getConfiguration()), context.getTaskAttemptID()));
  }

  public static long pathsGiven() {
    return PATHS_GIVEN.get();
  }

  @Override
  public PathOutputCommitter createOutputCommitter(Path directory, TaskAttemptContext context)
      throws IOException {
    if (diverts(directory, context.getConfiguration())) {
      return diverted(directory, context);
    }
    Configuration former = new Configuration(context.getConfiguration());
    former.set(COMMITTER_FACTORY_CLASS, former.get(FORMER_FACTORY, ""));
    if (former.getTrimmed(COMMITTER_FACTORY_CLASS).isEmpty()) {
      former.unset(COMMITTER_FACTORY_CLASS);
    }
    return getCommitterFactory(directory, former).createOutputCommitter(directory, context);
  }
}

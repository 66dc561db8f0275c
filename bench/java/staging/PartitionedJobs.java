import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.s3a.commit.staging.PartitionedStagingCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;

/**
 * Runs jobs with S3A's partitioned committer, and pauses between their tasks and their commit.
 *
 * <p>The arguments are Hadoop settings as {@code key=value}. Each line on stdin is either
 * {@code prepare DESTINATION FILES TASKS} or {@code commit}, and is answered with {@code done}.
 */
public final class PartitionedJobs {
  private final Configuration conf;
  private final Path destination;
  private final int number;

  private PartitionedJobs(Configuration settings, Path destination, int number) {
    this.conf = new Configuration(settings);
    this.destination = destination;
    this.number = number;
    conf.set("spark.sql.sources.writeJobUUID", "job-" + number);
  }

  public static void main(String[] args) throws IOException {
    Configuration settings = new Configuration();
    for (String arg : args) {
      String[] pair = arg.split("=", 2);
      settings.set(pair[0], pair[1]);
    }
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (int number = 0; ; number++) {
      String line = in.readLine();
      if (line == null) {
        System.exit(0);
      }
      String[] words = line.split(" ");
      new PartitionedJobs(settings, new Path(words[1]), number)
          .run(Integer.parseInt(words[2]), Integer.parseInt(words[3]), in);
    }
  }

  private void run(int files, int tasks, BufferedReader in) throws IOException {
    TaskAttemptContext job = context(0);
    PartitionedStagingCommitter driver = new PartitionedStagingCommitter(destination, job);
    driver.setupJob(job);
    IntStream.range(0, tasks).parallel()
        .forEach(task -> runTask(task, (task + 1) * files / tasks - task * files / tasks));
    System.out.println("done");
    in.readLine();
    driver.commitJob(job);
    System.out.println("done");
  }

  private void runTask(int task, int files) {
    try {
      TaskAttemptContext context = context(task);
      PartitionedStagingCommitter committer = new PartitionedStagingCommitter(destination, context);
      committer.setupTask(context);
      for (int file = 0; file < files; file++) {
        Path path = new Path(committer.getWorkPath(), "part-" + task + "-" + file + ".parquet");
        try (OutputStream out = path.getFileSystem(conf).create(path)) {
          out.write(1);
        }
      }
      committer.commitTask(context);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private TaskAttemptContext context(int task) {
    return new TaskAttemptContextImpl(
        conf, new TaskAttemptID("202601010000", number, TaskType.MAP, task, 0));
  }
}

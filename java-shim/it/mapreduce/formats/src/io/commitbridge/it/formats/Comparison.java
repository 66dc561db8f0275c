package io.commitbridge.it.formats;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.Mapper;
import org.apache.hadoop.mapreduce.lib.input.NLineInputFormat;

/**
 * Runs jobs of 100 rows in two map tasks, once with Commitbridge and once with Hadoop's committer,
 * and reports what a reader finds. The arguments are a root URI and the path of the JSON report.
 */
final class Comparison {
  private static final String WATCHED = "it.watched";
  private static final String FAILS = "it.fails";
  private static final int ROWS_PER_TASK = 50;
  /** LocalJobRunner runs the tasks in this JVM, one after the other. */
  private static volatile int tasksStarted;
  private static volatile List<String> visibleBeforeCommit;

  /** One job and the way to read its output. */
  interface Scenario {
    /** Sets the job's mapper and output, and returns a reader of the rows. */
    Callable<List<String>> prepare(Job job, Path directory) throws Exception;
  }

  private final Path root;
  private final File reportFile;
  private final File input;
  private final Map<String, Object> report = new LinkedHashMap<>();

  Comparison(String[] args) throws IOException {
    root = new Path(args[0]);
    reportFile = new File(args[1]);
    input = File.createTempFile("rows", ".txt");
    Files.write(input.toPath(),
        IntStream.range(0, 2 * ROWS_PER_TASK).mapToObj(row -> "%03d".formatted(row)).toList());
  }

  /** Runs the scenario with both committers. */
  void compare(String name, Scenario scenario) throws Exception {
    run("stock/" + name, stock(), scenario);
    run("bridged/" + name, new JobConf(), scenario);
  }

  /** Runs the scenario with Commitbridge, and fails the second task after it has written. */
  void fail(String name, Scenario scenario) throws Exception {
    Configuration conf = new JobConf();
    conf.setBoolean(FAILS, true);
    run("bridged/" + name, conf, scenario);
  }

  static Configuration stock() {
    Configuration conf = new JobConf();
    conf.set("mapreduce.outputcommitter.factory.scheme.s3a",
        "org.apache.hadoop.mapreduce.lib.output.FileOutputCommitterFactory");
    conf.set("mapred.output.committer.class", "org.apache.hadoop.mapred.FileOutputCommitter");
    return conf;
  }

  private void run(String name, Configuration conf, Scenario scenario) throws Exception {
    Path directory = new Path(root, name);
    conf.setInt("mapreduce.fileoutputcommitter.algorithm.version", 1);
    conf.setInt("mapreduce.client.completion.pollinterval", 50);
    conf.setInt("mapreduce.client.progressmonitor.pollinterval", 50);
    conf.set(WATCHED, directory.toString());
    Job job = Job.getInstance(conf, name);
    job.setNumReduceTasks(0);
    job.setInputFormatClass(NLineInputFormat.class);
    NLineInputFormat.setNumLinesPerSplit(job, ROWS_PER_TASK);
    NLineInputFormat.addInputPath(job, new Path(input.toURI()));
    Callable<List<String>> reader = scenario.prepare(job, directory);
    tasksStarted = 0;
    visibleBeforeCommit = null;
    boolean succeeded = job.waitForCompletion(false);

    Map<String, Object> result = new LinkedHashMap<>();
    result.put("succeeded", succeeded);
    result.put("visibleBeforeCommit", visibleBeforeCommit);
    result.put("rows", reader.call().stream().sorted().toList());
    report.put(name, result);
    new ObjectMapper().writeValue(reportFile, report);
  }

  /** Returns the files below a directory that are not hidden from readers. */
  static List<Path> visibleFiles(Path directory, Configuration conf) throws IOException {
    List<Path> files = new ArrayList<>();
    try {
      for (FileStatus child : directory.getFileSystem(conf).listStatus(directory)) {
        if (!child.getPath().getName().matches("[_.].*")) {
          files.addAll(child.isDirectory()
              ? visibleFiles(child.getPath(), conf) : List.of(child.getPath()));
        }
      }
    } catch (FileNotFoundException e) {
      return List.of();
    }
    return files;
  }

  static List<String> lines(Path file, Configuration conf) throws IOException {
    FileSystem fs = file.getFileSystem(conf);
    try (var in = fs.open(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }

  /** A mapper whose last step records what is visible, when the task before it has committed. */
  abstract static class Rows<K, V> extends Mapper<LongWritable, Text, K, V> {
    @Override
    public void run(Context context) throws IOException, InterruptedException {
      int task = tasksStarted++;
      super.run(context);
      Configuration conf = context.getConfiguration();
      if (task == 1) {
        visibleBeforeCommit =
            visibleFiles(new Path(conf.get(WATCHED)), conf).stream().map(Path::getName).toList();
        if (conf.getBoolean(FAILS, false)) {
          throw new IOException("The task fails on purpose");
        }
      }
    }
  }
}

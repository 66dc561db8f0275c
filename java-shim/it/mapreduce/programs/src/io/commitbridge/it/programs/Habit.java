package io.commitbridge.it.programs;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Iterator;
import org.apache.hadoop.conf.Configured;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.MapReduceBase;
import org.apache.hadoop.mapred.Mapper;
import org.apache.hadoop.mapred.OutputCollector;
import org.apache.hadoop.mapred.RecordWriter;
import org.apache.hadoop.mapred.Reducer;
import org.apache.hadoop.mapred.Reporter;
import org.apache.hadoop.mapred.TextOutputFormat;
import org.apache.hadoop.mapred.lib.IdentityMapper;
import org.apache.hadoop.mapred.lib.IdentityReducer;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.util.Tool;

/**
 * Jobs that copy a text file, and rely on a detail of Hadoop's committer while they do. The
 * arguments are the habit, the input file and the output directory.
 */
public final class Habit extends Configured implements Tool {
  @Override
  public int run(String[] args) throws Exception {
    JobConf conf = new JobConf(getConf(), Habit.class);
    // The submission selects the mapreduce API for each phase that has no class of the mapred API.
    switch (args[0]) {
      case "copy" -> useOldApi(conf, CopiesToOutput.class);
      case "rejects" -> useOldApi(conf, RejectsRows.class);
      case "old-reducer" -> conf.setReducerClass(IdentityReducer.class);
      case "old-mapper" -> conf.setMapperClass(WritesSideFile.class);
      default -> throw new IllegalArgumentException("There is no habit " + args[0]);
    }
    FileInputFormat.addInputPath(conf, new Path(args[1]));
    FileOutputFormat.setOutputPath(conf, new Path(args[2]));
    return Job.getInstance(conf).waitForCompletion(false) ? 0 : 1;
  }

  private static void useOldApi(JobConf conf, Class<? extends Task> reducer) {
    conf.setMapperClass(IdentityMapper.class);
    conf.setReducerClass(reducer);
  }

  private static void writeRow(JobConf conf, String name) throws IOException {
    RecordWriter<Text, Text> writer =
        new TextOutputFormat<Text, Text>().getRecordWriter(null, conf, name, Reporter.NULL);
    writer.write(new Text(name), new Text("row"));
    writer.close(Reporter.NULL);
  }

  private abstract static class Task extends MapReduceBase
      implements Mapper<LongWritable, Text, LongWritable, Text>,
          Reducer<LongWritable, Text, LongWritable, Text> {
    JobConf conf;

    @Override
    public void configure(JobConf job) {
      conf = job;
    }

    @Override
    public void map(LongWritable offset, Text line, OutputCollector<LongWritable, Text> output,
        Reporter reporter) throws IOException {
      output.collect(offset, line);
    }

    @Override
    public void reduce(LongWritable offset, Iterator<Text> lines,
        OutputCollector<LongWritable, Text> output, Reporter reporter) throws IOException {
      output.collect(offset, lines.next());
    }
  }

  static final class CopiesToOutput extends Task {
    @Override
    public void close() throws IOException {
      var model = Files.writeString(Files.createTempDirectory("habit").resolve("model"), "model\n");
      Path output = FileOutputFormat.getOutputPath(conf);
      FileUtil.copy(FileSystem.getLocal(conf), new Path(model.toUri()),
          output.getFileSystem(conf), output, true, conf);
    }
  }

  static final class RejectsRows extends Task {
    @Override
    public void close() throws IOException {
      Path work = FileOutputFormat.getWorkOutputPath(conf);
      JobConf copy = new JobConf(conf);
      FileOutputFormat.setWorkOutputPath(copy, new Path(work, "_rejects"));
      writeRow(copy, "by-copy");
      FileOutputFormat.setWorkOutputPath(conf, new Path(work, "_rejects"));
      writeRow(conf, "by-own");
      FileOutputFormat.setWorkOutputPath(conf, work);
    }
  }

  static final class WritesSideFile extends Task {
    @Override
    public void close() throws IOException {
      writeRow(conf, "side");
    }
  }
}

package io.commitbridge.it.formats;

import io.commitbridge.BridgeParquetOutputFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapreduce.OutputFormat;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.MultipleOutputs;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.example.data.simple.SimpleGroupFactory;
import org.apache.parquet.hadoop.ParquetOutputFormat;
import org.apache.parquet.hadoop.ParquetReader;
import org.apache.parquet.hadoop.example.GroupReadSupport;
import org.apache.parquet.hadoop.example.GroupWriteSupport;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.MessageTypeParser;

/** Jobs that write each row to their main output and to a named one of MultipleOutputs. */
public final class NamedOutputs {
  private static final MessageType SCHEMA =
      MessageTypeParser.parseMessageType("message row { required binary value (UTF8); }");
  private static final String MAIN_IS_TEXT = "it.main-is-text";
  private static final String NAMED_IS_TEXT = "it.named-is-text";
  private static final String BASE = "it.base";

  private NamedOutputs() {}

  /** Runs the jobs. See {@link Comparison} for the arguments. */
  public static void main(String[] args) throws Exception {
    Comparison comparison = new Comparison(args);
    Class<?> text = TextOutputFormat.class;
    Class<?> parquet = ParquetOutputFormat.class;
    comparison.compare("text-parquet", scenario(text, parquet, false));
    comparison.compare("parquet-text", scenario(parquet, text, false));
    comparison.compare("absolute", scenario(text, text, true));
    comparison.compare("late-success", scenario(text, text, false));
    comparison.fail("failing", scenario(BridgeParquetOutputFormat.class, parquet, false));
  }

  private static Comparison.Scenario scenario(Class<?> main, Class<?> named, boolean isAbsolute) {
    return (job, directory) -> {
      Configuration conf = job.getConfiguration();
      job.setMapperClass(Writer.class);
      job.setOutputFormatClass(main.asSubclass(OutputFormat.class));
      FileOutputFormat.setOutputPath(job, new Path(directory, "out"));
      MultipleOutputs.addNamedOutput(
          job, "named", named.asSubclass(OutputFormat.class), Object.class, Object.class);
      ParquetOutputFormat.setWriteSupportClass(job, GroupWriteSupport.class);
      GroupWriteSupport.setSchema(SCHEMA, conf);
      conf.set(ParquetOutputFormat.JOB_SUMMARY_LEVEL, "NONE");
      conf.setBoolean(MAIN_IS_TEXT, main == TextOutputFormat.class);
      conf.setBoolean(NAMED_IS_TEXT, named == TextOutputFormat.class);
      conf.set(BASE, (isAbsolute ? directory.toUri().getPath() + "/" : "") + "more/named");
      return () -> read(directory, conf);
    };
  }

  /** Returns each row after the directory of its file. */
  private static List<String> read(Path directory, Configuration conf) throws IOException {
    List<String> rows = new ArrayList<>();
    for (Path file : Comparison.visibleFiles(directory, conf)) {
      String place = file.getParent().toString().substring(directory.toString().length() + 1);
      if (!file.getName().endsWith(".parquet")) {
        Comparison.lines(file, conf).forEach(line -> rows.add(place + " " + line));
        continue;
      }
      try (var reader = ParquetReader.builder(new GroupReadSupport(), file).build()) {
        for (Group row = reader.read(); row != null; row = reader.read()) {
          rows.add(place + " " + row.getString("value", 0));
        }
      }
    }
    return rows;
  }

  /** Writes each row to both outputs. */
  public static final class Writer extends Comparison.Rows<Object, Object> {
    private MultipleOutputs<Object, Object> outputs;

    @Override
    protected void setup(Context context) {
      outputs = new MultipleOutputs<>(context);
    }

    @Override
    protected void map(LongWritable offset, Text row, Context context)
        throws IOException, InterruptedException {
      Configuration conf = context.getConfiguration();
      Group group = new SimpleGroupFactory(SCHEMA).newGroup().append("value", row.toString());
      context.write(null, conf.getBoolean(MAIN_IS_TEXT, false) ? row : group);
      outputs.write(
          "named", null, conf.getBoolean(NAMED_IS_TEXT, false) ? row : group, conf.get(BASE));
    }

    @Override
    protected void cleanup(Context context) throws IOException, InterruptedException {
      outputs.close();
    }
  }
}

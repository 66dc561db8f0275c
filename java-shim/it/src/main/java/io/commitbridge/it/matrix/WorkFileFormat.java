package io.commitbridge.it.matrix;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.execution.datasources.OutputWriter;
import org.apache.spark.sql.execution.datasources.OutputWriterFactory;
import org.apache.spark.sql.execution.datasources.text.TextFileFormat;
import org.apache.spark.sql.types.StructType;
import scala.collection.immutable.Map;

/** A text format that ignores Spark's path, and lets Hadoop's output format choose its file. */
public final class WorkFileFormat extends TextFileFormat {
  @Override
  public OutputWriterFactory prepareWrite(
      SparkSession spark, Job job, Map<String, String> options, StructType schema) {
    return new Writers();
  }

  private static final class Writers extends OutputWriterFactory {
    private static final long serialVersionUID = 1L;

    @Override
    public String getFileExtension(TaskAttemptContext task) {
      return ".txt";
    }

    @Override
    public OutputWriter newInstance(String path, StructType schema, TaskAttemptContext task) {
      try {
        Path file = new TextOutputFormat<>().getDefaultWorkFile(task, ".txt");
        return new Writer(path, file.getFileSystem(task.getConfiguration()).create(file));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static final class Writer extends OutputWriter {
    private final String path;
    private final PrintStream out;

    Writer(String path, OutputStream out) {
      this.path = path;
      this.out = new PrintStream(out);
    }

    @Override
    public void write(InternalRow row) {
      out.println(row.getString(0));
    }

    @Override
    public void close() {
      out.close();
    }

    @Override
    public String path() {
      return path;
    }
  }
}

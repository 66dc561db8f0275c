package io.commitbridge.it.bare;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.NullWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import scala.Tuple2;

/**
 * Runs the {@code rdd} steps of a job file in an application that never creates a SparkSession. It
 * knows the calls {@code saveAsTextFile} and {@code saveAsNewAPIHadoopFile}.
 */
public final class BareContextJob {
  private BareContextJob() {}

  public static void main(String[] args) throws IOException {
    JsonNode job = new ObjectMapper().readTree(new File(args[0]));
    SparkConf conf = new SparkConf().setAppName("commitbridge-it");
    job.get("conf").fieldNames()
        .forEachRemaining(key -> conf.set(key, job.get("conf").get(key).asText()));
    try (JavaSparkContext context = new JavaSparkContext(conf)) {
      for (JsonNode step : job.get("steps")) {
        write(context, step);
      }
    }
  }

  private static void write(JavaSparkContext context, JsonNode step) {
    JavaRDD<String> lines = context.parallelize(Arrays.asList("a", "b"), 1).map(line -> {
      // A listener can inspect only a running job. In local mode the task can wait for it.
      SparkContext.getOrCreate().listenerBus().waitUntilEmpty(Long.MAX_VALUE / 2);
      return line;
    });
    String path = step.get("path").asText();
    if (step.get("call").asText().equals("saveAsTextFile")) {
      lines.saveAsTextFile(path);
      return;
    }
    Configuration hadoop = new Configuration(context.hadoopConfiguration());
    step.path("hadoop").fieldNames()
        .forEachRemaining(key -> hadoop.set(key, step.get("hadoop").get(key).asText()));
    lines.mapToPair(line -> new Tuple2<>(NullWritable.get(), new Text(line)))
        .saveAsNewAPIHadoopFile(
            path, NullWritable.class, Text.class, TextOutputFormat.class, hadoop);
  }
}

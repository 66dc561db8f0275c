package io.commitbridge.it.formats;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.beam.sdk.Pipeline;
import org.apache.beam.sdk.coders.KvCoder;
import org.apache.beam.sdk.io.hadoop.WritableCoder;
import org.apache.beam.sdk.io.hadoop.format.HDFSSynchronization;
import org.apache.beam.sdk.io.hadoop.format.HadoopFormatIO;
import org.apache.beam.sdk.transforms.Create;
import org.apache.beam.sdk.values.KV;
import org.apache.beam.sdk.values.TypeDescriptor;
import org.apache.beam.sdk.values.TypeDescriptors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.MRJobConfig;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;

/** Writes 100 rows with Beam's HadoopFormatIO and two reducers, each of which calls setupJob. */
public final class BeamWrite {
  private BeamWrite() {}

  /** Runs the pipeline with both committers. See {@link Comparison} for the arguments. */
  public static void main(String[] args) throws Exception {
    new ObjectMapper().writeValue(new File(args[1]), Map.of(
        "stock/rows", write(new Path(args[0], "stock/rows"), Comparison.stock()),
        "bridged/rows", write(new Path(args[0], "bridged/rows"), new JobConf())));
    System.exit(0);
  }

  private static Map<String, Object> write(Path directory, Configuration conf) throws IOException {
    conf.set(MRJobConfig.ID, UUID.randomUUID().toString());
    conf.set(MRJobConfig.OUTPUT_FORMAT_CLASS_ATTR, TextOutputFormat.class.getName());
    conf.set(MRJobConfig.OUTPUT_KEY_CLASS, Text.class.getName());
    conf.set(MRJobConfig.OUTPUT_VALUE_CLASS, Text.class.getName());
    conf.setInt(MRJobConfig.NUM_REDUCES, 2);
    conf.set(FileOutputFormat.OUTDIR, directory.toString());
    TypeDescriptor<Text> text = TypeDescriptor.of(Text.class);
    WritableCoder<Text> coder = WritableCoder.of(Text.class);
    List<KV<Text, Text>> input = IntStream.range(0, 100)
        .mapToObj(row -> KV.of(new Text("row %03d".formatted(row)), new Text())).toList();
    String locks = Files.createTempDirectory("locks").toUri().toString();
    Pipeline pipeline = Pipeline.create();
    pipeline.apply(Create.of(input).withCoder(KvCoder.of(coder, coder)))
        .setTypeDescriptor(TypeDescriptors.kvs(text, text))
        .apply(HadoopFormatIO.<Text, Text>write().withConfiguration(conf).withPartitioning()
            .withExternalSynchronization(new HDFSSynchronization(locks)));
    boolean succeeded = pipeline.run().waitUntilFinish().name().equals("DONE");
    List<String> rows = new ArrayList<>();
    for (Path file : Comparison.visibleFiles(directory, conf)) {
      rows.addAll(Comparison.lines(file, conf));
    }
    return Map.of(
        "succeeded", succeeded, "rows", rows.stream().map(String::trim).sorted().toList());
  }
}

package io.commitbridge.it.programs;

import org.apache.crunch.PCollection;
import org.apache.crunch.PTable;
import org.apache.crunch.Pipeline;
import org.apache.crunch.impl.mr.MRPipeline;
import org.apache.crunch.io.To;
import org.apache.hadoop.conf.Configured;
import org.apache.hadoop.util.Tool;

/**
 * A Crunch pipeline with three targets. Crunch gives each target a job ID of its own, and two of
 * these targets share one MapReduce job. The arguments are the input and the output directory.
 */
public final class CrunchPipeline extends Configured implements Tool {
  @Override
  public int run(String[] args) {
    Pipeline pipeline = new MRPipeline(CrunchPipeline.class, getConf());
    PCollection<String> lines = pipeline.readTextFile(args[0] + "/a");
    PTable<String, Long> counts = lines.count();
    counts.write(To.textFile(args[1] + "/text"));
    counts.write(To.sequenceFile(args[1] + "/sequence"));
    pipeline.readTextFile(args[0] + "/b").write(To.textFile(args[1] + "/copy"));
    return pipeline.done().succeeded() ? 0 : 1;
  }
}

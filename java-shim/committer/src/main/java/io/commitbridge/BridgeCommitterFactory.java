package io.commitbridge;

import io.commitbridge.internal.committer.CommitterBinding.Source;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.StagingCommitter;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;

/**
 * Hands out {@link BridgeOutputCommitter}. Named by
 * {@code mapreduce.outputcommitter.factory.scheme.s3a} (and {@code s3}, {@code oss}), or for all
 * paths, also those without a scheme, by {@code mapreduce.outputcommitter.factory.class}.
 */
public class BridgeCommitterFactory extends PathOutputCommitterFactory {
  /** Makes the factory; Hadoop does it by reflection. */
  public BridgeCommitterFactory() {}

  /**
   * Makes a committer. Nothing is sent.
   *
   * @param outputPath the destination; null for none
   * @param context the attempt
   * @return a FileOutputCommitter, so that Spark can't bypass the work path
   * @throws IOException as {@link BridgeOutputCommitter}'s constructor
   */
  @Override
  public PathOutputCommitter createOutputCommitter(Path outputPath, TaskAttemptContext context)
      throws IOException {
    Configuration conf = context.getConfiguration();
    StagingCommitter former = outputPath == null
        ? null : StagingCommitter.of(Destination.qualify(outputPath, conf), conf);
    if (former != null && former.hasUniqueFilenames()) {
      // An append that came from that committer would otherwise replace the previous one's files.
      conf.setIfUnset(ConfKeys.UNIQUE_FILENAMES, "true");
    }
    return new BridgeOutputCommitter(outputPath, context, Source.FACTORY, FileOutputCommitter::new);
  }
}

package io.commitbridge;

import io.commitbridge.internal.committer.CommitterBinding.Source;
import java.io.IOException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.parquet.hadoop.ParquetOutputCommitter;

/**
 * The committer for {@code spark.sql.parquet.output.committer.class}: {@link BridgeOutputCommitter},
 * but an unbridged destination goes to Parquet's own committer. Where Parquet's summary files
 * ({@code _metadata}, {@code _common_metadata}) are asked for, both write them, although Spark warns
 * that a class which isn't Parquet's can't.
 */
public class BridgeParquetOutputCommitter extends BridgeOutputCommitter {
  /**
   * Makes the committer. Nothing is sent.
   *
   * @param outputPath the destination; null for none
   * @param context the attempt and its configuration, which the work path comes from
   * @throws IOException where Parquet's own committer can't be made for an unbridged destination
   */
  public BridgeParquetOutputCommitter(Path outputPath, TaskAttemptContext context)
      throws IOException {
    super(outputPath, context, Source.CLASS, ParquetOutputCommitter::new);
  }
}

package io.commitbridge.it.formats;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.CellUtil;
import org.apache.hadoop.hbase.HConstants;
import org.apache.hadoop.hbase.KeyValue;
import org.apache.hadoop.hbase.io.ImmutableBytesWritable;
import org.apache.hadoop.hbase.io.hfile.HFile;
import org.apache.hadoop.hbase.io.hfile.HFileScanner;
import org.apache.hadoop.hbase.mapreduce.HFileOutputFormat2;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;

/** Jobs that write HBase's bulk load files for two column families through HFileOutputFormat2. */
public final class BulkLoadFiles {
  private BulkLoadFiles() {}

  /** Runs the jobs. See {@link Comparison} for the arguments. */
  public static void main(String[] args) throws Exception {
    Comparison.Scenario scenario = (job, directory) -> {
      Configuration conf = job.getConfiguration();
      job.setMapperClass(Writer.class);
      job.setOutputFormatClass(HFileOutputFormat2.class);
      FileOutputFormat.setOutputPath(job, directory);
      conf.set("hbase.mapreduce.hfileoutputformat.table.name", "rows");
      // Otherwise the format asks an HBase cluster where the regions are.
      conf.setBoolean(HFileOutputFormat2.LOCALITY_SENSITIVE_CONF_KEY, false);
      // Each task rolls over to a second file per family.
      conf.setLong(HConstants.HREGION_MAX_FILESIZE, 1000);
      return () -> read(directory, conf);
    };
    Comparison comparison = new Comparison(args);
    comparison.compare("families", scenario);
    comparison.fail("failing", scenario);
    System.exit(0);
  }

  /** Returns each cell's value after the directory of its file, which names the family. */
  private static List<String> read(Path directory, Configuration conf) throws IOException {
    List<String> rows = new ArrayList<>();
    for (Path file : Comparison.visibleFiles(directory, conf)) {
      try (HFile.Reader reader = HFile.createReader(file.getFileSystem(conf), file, conf);
          HFileScanner cells = reader.getScanner(conf, false, false)) {
        for (boolean found = cells.seekTo(); found; found = cells.next()) {
          String value = Bytes.toString(CellUtil.cloneValue(cells.getCell()));
          rows.add(file.getParent().getName() + " " + value);
        }
      }
    }
    return rows;
  }

  /** Writes each row to both families. */
  public static final class Writer extends Comparison.Rows<ImmutableBytesWritable, Cell> {
    @Override
    protected void map(LongWritable offset, Text row, Context context)
        throws IOException, InterruptedException {
      byte[] key = row.copyBytes();
      for (String family : List.of("a", "b")) {
        Cell cell = new KeyValue(key, Bytes.toBytes(family), Bytes.toBytes("q"), 1L, key);
        context.write(new ImmutableBytesWritable(key), cell);
      }
    }
  }
}

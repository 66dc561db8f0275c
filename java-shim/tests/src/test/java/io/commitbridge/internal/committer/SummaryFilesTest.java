package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.BridgeParquetOutputFormat;
import io.commitbridge.ConfKeys;
import io.commitbridge.testing.Fixture;
import io.grpc.Status;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.lib.output.TextOutputFormat;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.example.data.simple.SimpleGroupFactory;
import org.apache.parquet.hadoop.ParquetFileReader;
import org.apache.parquet.hadoop.ParquetOutputFormat;
import org.apache.parquet.hadoop.ParquetWriter;
import org.apache.parquet.hadoop.example.ExampleParquetWriter;
import org.apache.parquet.hadoop.util.HadoopInputFile;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.MessageTypeParser;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SummaryFilesTest extends Fixture {
  private static final String FORMAT = "mapreduce.job.outputformat.class";
  private static final MessageType SCHEMA =
      MessageTypeParser.parseMessageType("message row { required int32 id; }");
  @TempDir
  File folder;
  private File table;
  private Path destination;

  @BeforeEach
  void configure() {
    table = new File(folder, "table");
    destination = new Path(table.toURI());
    conf.set(ConfKeys.SCHEMES, "file");
    conf.set(FORMAT, ParquetOutputFormat.class.getName());
    conf.set(ParquetOutputFormat.JOB_SUMMARY_LEVEL, "ALL");
  }

  private static boolean areAskedFor(Class<?> format, String... keysAndValues) {
    Configuration conf = new Configuration(false);
    conf.set(FORMAT, format.getName());
    for (int i = 0; i < keysAndValues.length; i += 2) {
      conf.set(keysAndValues[i], keysAndValues[i + 1]);
    }
    // The same answer as Parquet's own.
    assertEquals(ParquetOutputFormat.getJobSummaryLevel(conf)
        != ParquetOutputFormat.JobSummaryLevel.NONE && format != TextOutputFormat.class,
        SummaryFiles.areAskedFor(conf));
    return SummaryFiles.areAskedFor(conf);
  }

  @Test
  void keysMeanWhatTheyMeanToParquet() {
    String level = ParquetOutputFormat.JOB_SUMMARY_LEVEL;
    String flag = ParquetOutputFormat.ENABLE_JOB_SUMMARY;
    assertTrue(areAskedFor(ParquetOutputFormat.class, level, "all"));
    assertTrue(areAskedFor(ParquetOutputFormat.class, level, "COMMON_ONLY", flag, "false"));
    assertTrue(areAskedFor(BridgeParquetOutputFormat.class));
    assertFalse(areAskedFor(ParquetOutputFormat.class, level, "none", flag, "true"));
    assertFalse(areAskedFor(ParquetOutputFormat.class, flag, "false"));
    assertFalse(areAskedFor(TextOutputFormat.class, level, "ALL"));
  }

  private BridgeOutputCommitter committer() throws IOException {
    return new BridgeOutputCommitter(destination, task(0, 0));
  }

  /** As if a job had published it: the daemon of the tests completes nothing. */
  private void publish(String name) throws Exception {
    try (ParquetWriter<Group> writer = ExampleParquetWriter.builder(new Path(destination, name))
        .withConf(conf).withType(SCHEMA).build()) {
      writer.write(new SimpleGroupFactory(SCHEMA).newGroup().append("id", 1));
    }
  }

  private int filesInSummary() throws Exception {
    try (ParquetFileReader reader = ParquetFileReader.open(
        HadoopInputFile.fromPath(new Path(destination, "_metadata"), conf))) {
      return reader.getFooter().getBlocks().size();
    }
  }

  @Test
  void commitWritesThemOfAllThatIsThere() throws Exception {
    publish("p=1/one.parquet");
    publish("p=2/two.parquet");
    committer().setupJob(job());
    committer().commitJob(job());
    assertEquals(2, filesInSummary());
    assertTrue(new File(table, "_common_metadata").exists());

    publish("p=2/three.parquet");
    committer().commitJob(job());
    assertEquals(3, filesInSummary());
  }

  /** A driver that dies in its commit leaves none, which is what readers can live with. */
  @Test
  void oldOnesGoBeforeThePublication() throws Exception {
    publish("one.parquet");
    for (String name : new String[] {"_metadata", "_common_metadata"}) {
      Files.write(new File(table, name).toPath(), bytes(10));
    }
    committer().setupJob(job());
    daemon.failNext("CommitJob", Status.Code.FAILED_PRECONDITION, "JOB_ABORTED", 0);
    assertThrows(IOException.class, () -> committer().commitJob(job()));
    assertFalse(new File(table, "_metadata").exists());
    assertFalse(new File(table, "_common_metadata").exists());
    assertTrue(new File(table, "one.parquet").exists());
  }

  @Test
  void refusedJobRestoresThoseOfTheJobThatWon() throws Exception {
    publish("one.parquet");
    committer().commitJob(job());
    daemon.failNext("CommitJob", Status.Code.ALREADY_EXISTS, "DESTINATION_EXISTS", 0);
    assertThrows(IOException.class, () -> committer().commitJob(job()));
    assertEquals(1, filesInSummary());
  }

  @Test
  void nothingIsTouchedWhereNobodyAsks() throws Exception {
    conf.set(ParquetOutputFormat.JOB_SUMMARY_LEVEL, "NONE");
    publish("one.parquet");
    Files.write(new File(table, "_metadata").toPath(), bytes(10));
    committer().setupJob(job());
    committer().commitJob(job());
    assertEquals(10, new File(table, "_metadata").length());
    assertFalse(new File(table, "_common_metadata").exists());
  }

  @Test
  void driverWithoutTheFileSystemCommitsAllTheSame() throws Exception {
    conf.set("fs.file.impl", "no.such.FileSystem");
    conf.setBoolean("fs.file.impl.disable.cache", true);
    committer().setupJob(job());
    committer().commitJob(job());
    assertFalse(table.exists());
  }
}

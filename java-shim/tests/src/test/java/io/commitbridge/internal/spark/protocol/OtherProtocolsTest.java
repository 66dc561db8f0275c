package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.spark.hive.HiveStaging;
import io.commitbridge.internal.spark.setup.S3aProtocol;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.LoggedLines;
import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitterFactory;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.PathOutputCommitterFactory;
import org.apache.hadoop.mapreduce.task.JobContextImpl;
import org.junit.jupiter.api.Test;

/** Which protocol a cluster's other destinations go to once ours is set for all. */
class OtherProtocolsTest {
  private static final String FACTORY = "mapreduce.outputcommitter.factory.scheme.";
  private final Configuration conf = new Configuration(false);

  private String chosenFor(String path) {
    HiveStaging.warnIfLeftToHive(path, conf);
    return OtherProtocols.create("id", path, false, conf).getClass().getName();
  }

  /** As the manifest committer's, which abfs and gs are bound to. */
  public static final class ManifestLikeFactory extends PathOutputCommitterFactory {
    @Override
    public PathOutputCommitter createOutputCommitter(Path path, TaskAttemptContext context)
        throws IOException {
      return new PathOutputCommitter(path, context) {
        @Override
        public Path getOutputPath() {
          return path;
        }

        @Override
        public Path getWorkPath() {
          return path;
        }

        @Override
        public void setupJob(JobContext job) {}

        @Override
        public void setupTask(TaskAttemptContext task) {}

        @Override
        public boolean needsTaskCommit(TaskAttemptContext task) {
          return false;
        }

        @Override
        public void commitTask(TaskAttemptContext task) {}

        @Override
        public void abortTask(TaskAttemptContext task) {}
      };
    }
  }

  @Test
  void committersThatSparksOwnWouldBypassGoToHadoopClouds() {
    conf.set(FACTORY + "abfs", ManifestLikeFactory.class.getName());
    assertEquals(S3aProtocol.CLASS, chosenFor("abfs://c@a/t"));
    assertEquals(OtherProtocols.SPARKS, chosenFor("hdfs://n/t"));
  }

  @Test
  void dynamicOverwritesGoToSparksOwnWithHadoopsCommitter() {
    conf.set(FACTORY + "gs", ManifestLikeFactory.class.getName());
    assertEquals(OtherProtocols.SPARKS,
        OtherProtocols.create("id", "gs://b/t", true, conf).getClass().getName());
    assertEquals(FileOutputCommitterFactory.class,
        PathOutputCommitterFactory.getCommitterFactory(new Path("gs://b/t"), conf).getClass());
  }

  @Test
  void writesThatNameTheirCommitterGoToSparksOwn() {
    conf.set(FACTORY + "gs", ManifestLikeFactory.class.getName());
    conf.set("spark.sql.sources.outputCommitterClass",
        "org.apache.parquet.hadoop.ParquetOutputCommitter");
    assertEquals(OtherProtocols.SPARKS, chosenFor("gs://b/t"));
  }

  @Test
  void factoriesOfFileOutputCommittersGoToSparksOwn() {
    conf.set(FACTORY + "file", "io.commitbridge.BridgeCommitterFactory");
    assertEquals(OtherProtocols.SPARKS, chosenFor("file:///t"));
  }

  @Test
  void aNamedProtocolIsTaken() {
    conf.set(ConfKeys.SPARK_OTHER_PROTOCOL, S3aProtocol.CLASS);
    assertEquals(S3aProtocol.CLASS, chosenFor("hdfs://n/t"));
  }

  @Test
  void whatHiveWillMoveIsWrittenBySparksOwnWithAWarning() throws Exception {
    String staging = "s3a://b/t/.hive-staging_hive_2026-01-01_00-00-00_000_1-1/-ext-10000";
    assertFalse(Destination.isBridged(staging, conf));
    assertTrue(Destination.isBridged("s3a://b/t/-ext-10000", conf));
    List<String> lines =
        LoggedLines.of(() -> assertEquals(OtherProtocols.SPARKS, chosenFor(staging)));
    assertEquals(1, lines.size(), lines.toString());
    assertTrue(lines.get(0).contains(ConfKeys.SPARK_HIVE_WRITES), lines.get(0));
  }

  @Test
  void ourOwnIsRefused() {
    conf.set(ConfKeys.SPARK_OTHER_PROTOCOL, BridgeCommitProtocol.class.getName());
    JobContext job = new JobContextImpl(conf, null);
    String text = assertThrows(CommitbridgeException.class,
        () -> new BridgeCommitProtocol("id", "hdfs://n/t").setupJob(job)).getMessage();
    assertTrue(text.contains(ConfKeys.SPARK_OTHER_PROTOCOL), text);
  }
}

package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.KeyValue;
import io.commitbridge.proto.v1.ObjectAttributes;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.LoggedLines;
import java.io.File;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.spark.internal.io.FileNameSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** The keys for object attributes and for an exact file name. */
class ObjectOptionsTest extends ProtocolFixture {
  @Test
  void attributesAreSent() throws Exception {
    conf.set(ConfKeys.OBJECT_CONTENT_TYPE, "text/csv");
    conf.set(ConfKeys.OBJECT_CONTENT_ENCODING, "gzip");
    conf.set(ConfKeys.OBJECT_CACHE_CONTROL, "no-cache");
    conf.set(ConfKeys.OBJECT_TAGS, "Team = a=b, empty=,");
    conf.set(ConfKeys.OBJECT_METADATA + "run", "1, 2");
    conf.set(ConfKeys.OBJECT_METADATA + "off", "");
    assertEquals(Collections.emptyList(), LoggedLines.of(this::setUpJob));
    SetupJobRequest request = daemon.only(SetupJobRequest.class);
    assertEquals(ObjectAttributes.newBuilder()
        .setContentType("text/csv").setContentEncoding("gzip").setCacheControl("no-cache")
        .addTags(KeyValue.newBuilder().setKey("Team").setValue("a=b"))
        .addTags(KeyValue.newBuilder().setKey("empty"))
        .addMetadata(KeyValue.newBuilder().setKey("run").setValue("1, 2")).build(),
        request.getOptions().getObjectAttributes());
  }

  @Test
  void writeWithoutTheKeysSendsNoAttributes() {
    setUpJob();
    SetupJobRequest request = daemon.only(SetupJobRequest.class);
    assertFalse(request.getOptions().hasObjectAttributes());
  }

  @Test
  void malformedTagsAndNamesAreRefusedAtSetup() {
    for (String name : new String[] {"a/b", "a\\b", "a:b", "a\nb", "_a", ".a", ".."}) {
      conf.set(ConfKeys.FILE_NAME, name);
      assertRefused(ConfKeys.FILE_NAME, this::setUpJob);
    }
    conf.set(ConfKeys.OBJECT_TAGS, "a=b,c");
    assertRefused("'c', which has no equals sign", this::setUpJob);
  }

  @Test
  void taskCannotUseTheExactNameTwice() throws Exception {
    conf.set(ConfKeys.FILE_NAME, "report.csv");
    TaskAttemptContext context = task(0, 0);
    BridgeCommitProtocol task = setUpTask(setUpJob(), context);
    assertTrue(daemon.only(SetupJobRequest.class).getOptions().getSingleFile());
    assertTrue(task.newTaskTempFile(context, Option.empty(), SPEC).endsWith("/report.csv"));
    assertRefused("maxRecordsPerFile", () -> task.newTaskTempFile(context, Option.empty(), SPEC));
  }

  @Test
  void exactNameMustNotHideCompressionOrBuckets() throws Exception {
    conf.set(ConfKeys.FILE_NAME, "report.csv");
    assertRefused("report.csv.gz", () -> newFile("-c000.csv.gz"));
    assertRefused("bucketed", () -> newFile("_00003.c000.csv"));
    conf.set(ConfKeys.OBJECT_CONTENT_ENCODING, "gzip");
    assertTrue(newFile("-c000.csv.gz").endsWith("/report.csv"));
  }

  @Test
  void committerClassesRefuseTheExactName() {
    conf.set(ConfKeys.FILE_NAME, "report.csv");
    assertRefused("commitProtocolClass", () -> committer(task(0, 0)).setupJob(job()));
  }

  @Test
  void unbridgedWriteWarnsAboutAttributesAndRefusesTheName(@TempDir File dir) throws Exception {
    Path local = new Path(dir.toURI());
    conf.set(ConfKeys.OBJECT_TAGS, "a=b");
    List<String> lines =
        LoggedLines.of(() -> new BridgeOutputCommitter(local, job()).setupJob(job()));
    assertEquals(1, lines.size(), lines.toString());
    assertTrue(lines.get(0).contains("Ignoring the keys commitbridge.object."), lines.get(0));

    conf.set(ConfKeys.FILE_NAME, "report.csv");
    BridgeCommitProtocol protocol = new BridgeCommitProtocol(WRITE, local.toString());
    protocol.deleteWithJob(new NoFileSystem(conf), local, true);
    assertRefused("does not go through Commitbridge", () -> protocol.setupJob(job()));
  }

  private String newFile(String suffix) throws Exception {
    TaskAttemptContext context = task(0, 0);
    return setUpTask(setUpJob(), context)
        .newTaskTempFile(context, Option.empty(), new FileNameSpec("", suffix));
  }

  private static void assertRefused(String expected, Executable call) {
    String message = assertThrows(CommitbridgeException.class, call).getMessage();
    assertTrue(message.contains(expected), message);
  }
}

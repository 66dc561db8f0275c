package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.proto.v1.CommitJobResponse;
import io.commitbridge.proto.v1.CommitReport;
import io.commitbridge.proto.v1.FileChanges;
import io.commitbridge.testing.LoggedLines;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The line that reports a commit, for each kind of response. */
class CommitLogTest {
  private static final String START =
      "Job committed: destination=s3a://b/t files=3 bytes=9 tasks=2";

  private final CommitJobResponse.Builder response =
      CommitJobResponse.newBuilder().setFiles(3).setBytes(9).setTasks(2);

  @Test
  void hasEverythingThatTheDaemonReports() throws Exception {
    response.setChanges(FileChanges.newBuilder().setAdded(2).setReplaced(1).setDeleted(4)
            .setEmptiedPartitions(5))
        .setReport(CommitReport.newBuilder().setMode("overwrite").setQueueMs(0).setWindowMs(70));
    assertEquals(START + " added=2 replaced=1 deleted=4 token=j mode=overwrite queue_ms=0"
        + " window_ms=70 total_ms=N emptied=5", line());
  }

  @Test
  void omitsTheTimesThatTheResponseToARetryLacks() throws Exception {
    response.setReport(CommitReport.newBuilder().setMode("append"));
    assertEquals(START + " token=j mode=append total_ms=N", line());
  }

  @Test
  void omitsWhatAResumedCommitDoesNotKnow() throws Exception {
    response.setReport(CommitReport.newBuilder().setMode("append"));
    assertEquals(START + " token=j mode=append total_ms=N", line());
  }

  private String line() throws Exception {
    CommitLog log = new CommitLog("s3a://b/t", new ReadCheck("s3a://b/t"));
    String text = String.join("\n", LoggedLines.of(
        () -> log.committed(LoggerFactory.getLogger(CommitLogTest.class), "j", response.build())));
    return text.replaceFirst("^.* - ", "").replaceFirst("total_ms=\\d+", "total_ms=N");
  }
}

package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.daemon.NamedReads;
import io.commitbridge.proto.v1.ReadDirectory;
import io.commitbridge.proto.v1.ReadFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadCheckTest {
  private final ReadCheck check = new ReadCheck("s3a://lake/t");
  /** For each commit that was sent, whether it had reads. */
  private final List<Boolean> sent = new ArrayList<>();

  private static NamedReads reads(long files, boolean keepsNewFiles) {
    ReadFile file = ReadFile.newBuilder().setName("a").build();
    return new NamedReads(Collections.singletonList(
        ReadDirectory.newBuilder().addAllFiles(Collections.nCopies((int) files, file)).build()),
        keepsNewFiles);
  }

  private void sendToDaemonThatAnswers(String reason) throws IOException {
    check.send(() -> {
      sent.add(check.reads() != null);
      if (check.reads() != null) {
        throw new CommitbridgeException(reason, "on purpose");
      }
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commitWhoseReadsAreRejectedIsNotSentWithoutThem(boolean keepsNewFiles) throws IOException {
    check.name(reads(1, keepsNewFiles));
    IOException error =
        assertThrows(IOException.class, () -> sendToDaemonThatAnswers("LIMIT_EXCEEDED"));
    assertTrue(error.getMessage().contains("lost-update-check=false"), error.getMessage());
    assertEquals(Collections.singletonList(true), sent);
  }

  @Test
  void refusalIsNotRepeated() throws IOException {
    check.name(reads(1, false));
    assertThrows(CommitbridgeException.class, () -> sendToDaemonThatAnswers("STALE_READ"));
    assertEquals(Collections.singletonList(true), sent);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readOverTheLimitFailsTheCommit(boolean keepsNewFiles) {
    IOException error = assertThrows(
        IOException.class, () -> check.name(reads(NamedReads.MAX_COUNT, keepsNewFiles)));
    assertTrue(error.getMessage().matches(".*the limit is 1100000.*lost-update-check=false.*"),
        error.getMessage());
  }
}

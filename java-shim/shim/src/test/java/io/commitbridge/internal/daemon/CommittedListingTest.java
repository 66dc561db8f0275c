package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.testing.Fixture;
import io.grpc.Status;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CommittedListingTest extends Fixture {
  @Test
  void retryDiscardsTheFilesOfTheBrokenStream() throws IOException {
    daemon.failNext("ListCommittedFiles", Status.Code.UNAVAILABLE, "DRAINING", 0);
    assertEquals(Arrays.asList(DESTINATION + "/12:30.csv", DESTINATION + "/p=1/a.csv"), list());
  }

  @Test
  void streamThatEndsWithAnErrorGivesNoFiles() {
    daemon.failNext("ListCommittedFiles", Status.Code.FAILED_PRECONDITION, "UNSUPPORTED", 0);
    assertThrows(CommitbridgeException.class, this::list);
  }

  private List<String> list() throws IOException {
    return new DaemonClient(new Settings(conf), Progress.NONE)
        .listCommittedFiles(Collections.singletonList(DESTINATION)).get(DESTINATION).stream()
        .map(file -> file.getPath().toString()).collect(Collectors.toList());
  }
}

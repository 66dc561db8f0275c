package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.ListCommittedFilesRequest;
import io.commitbridge.testing.FakeDaemon;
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

  @Test
  void impatientClientDoesNotRepeatWhatTheDaemonHasGivenUp() {
    daemon.failNext("ListCommittedFiles", Status.Code.ABORTED, "CONCURRENT_OPERATION", 0);
    assertEquals("CONCURRENT_OPERATION", reasonOfImpatientListing());
    assertEquals(1, daemon.calls(ListCommittedFilesRequest.class).size());
  }

  @Test
  void impatientClientGivesUpOnAFrozenDaemon() {
    daemon.onNext("ListCommittedFiles", FakeDaemon.HANG).onNext("GetServerInfo", FakeDaemon.HANG);
    assertEquals(CommitbridgeException.UNREACHABLE, reasonOfImpatientListing());
  }

  @Test
  void impatientClientGivesUpOnADeadDaemon() throws InterruptedException {
    daemon.kill();
    assertEquals(CommitbridgeException.UNREACHABLE, reasonOfImpatientListing());
  }

  private String reasonOfImpatientListing() {
    DaemonClient client = new DaemonClient(new Settings(conf), Progress.NONE).impatient();
    return assertThrows(CommitbridgeException.class,
        () -> client.listCommittedFiles(Collections.singletonList(DESTINATION))).getReason();
  }

  private List<String> list() throws IOException {
    return new DaemonClient(new Settings(conf), Progress.NONE)
        .listCommittedFiles(Collections.singletonList(DESTINATION)).get(DESTINATION).stream()
        .map(file -> file.getPath().toString()).collect(Collectors.toList());
  }
}

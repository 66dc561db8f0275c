package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.commitbridge.spark.BridgeCommitProtocol;
import io.commitbridge.testing.LoggedLines;
import java.util.Collections;
import org.junit.jupiter.api.Test;

/** Which writes ask the daemon to delete hidden files. */
class HiddenFilesTest extends ProtocolFixture {
  @Test
  void dynamicOverwriteAsksForIt() throws Exception {
    protocol(true).setupJob(job());
    assertTrue(wasAsked());
  }

  @Test
  void staticOverwriteAsksForIt() throws Exception {
    BridgeCommitProtocol driver = protocol(false);
    driver.deleteWithJob(new NoFileSystem(conf), DESTINATION, true);
    driver.setupJob(job());
    assertTrue(wasAsked());
  }

  @Test
  void conflictModeReplaceDoesNotAskForIt() throws Exception {
    conf.set(ConfKeys.CONFLICT_MODE, "replace");
    assertEquals(Collections.emptyList(), LoggedLines.of(this::setUpJob));
    assertFalse(wasAsked());
  }

  private boolean wasAsked() {
    return daemon.only(SetupJobRequest.class).getOptions().getReplaceHidden();
  }
}

package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.OpenFileRequest;
import io.commitbridge.proto.v1.SignPartsRequest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The daemon returns a URL only for a checksum, and the store fails a part with a wrong one. */
class SignedChecksumsTest extends UploadFixture {
  @BeforeEach
  void setUpTask() throws IOException {
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_CRC32;
    committer(task(0, 0)).setupTask(task(0, 0));
  }

  @Test
  void filesOfOnePartNeedNoFurtherCallAndStillShareOpenFile() throws IOException {
    for (int size = 0; size < 40; size++) {
      write(work, "x" + size, bytes(size));
    }
    write(work, "larger", bytes(3 * MIB));
    assertEquals(41, committedFiles().stream()
        .filter(file -> file.getPending().getPartChecksum() == daemon.partChecksum).count());
    assertEquals(0, daemon.calls(SignPartsRequest.class).size());
    assertTrue(daemon.calls(OpenFileRequest.class).size() < 41);
  }

  @Test
  void eachPartOfALargeFileIsSignedOnce() throws IOException {
    daemon.partBytes = MIB;
    assertStored(20 * MIB + 1, 21);
  }

  @Test
  void closedFileThatNeedsTwoPartsDoesNotUseTheChecksumOfTheWhole() throws IOException {
    daemon.partBytes = 5 * MIB;
    assertStored(7 * MIB, 2);
  }

  @Test
  void fileUsesItsOwnAlgorithmIfSetupTaskNamedAnother() throws IOException {
    daemon.partChecksum = ChecksumAlgorithm.CHECKSUM_ALGORITHM_MD5;
    assertStored(1000, 1);
  }

  @Test
  void rejectedUrlIsSignedAgainWithTheChecksum() throws IOException {
    store.statuses.add(403);
    assertStored(1000, 1);
  }

  private void assertStored(int size, int signedLater) throws IOException {
    write(work, "x", bytes(size));
    committed();
    assertArrayEquals(bytes(size), store.bytes("u1"));
    // A call for several parts has an empty entry for each part in between.
    assertEquals(signedLater, daemon.calls(SignPartsRequest.class).stream()
        .flatMap(call -> call.getChecksumsList().stream())
        .filter(checksum -> !checksum.getValue().isEmpty()).count());
  }
}

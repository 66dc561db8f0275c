package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Collections;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The cases for the PUT of a part that all clients share. */
class PartContractTest extends UploadFixture {
  static Stream<String> cases() throws IOException {
    return Files.readAllLines(Paths.get("../../test/clients/retry/parts.txt")).stream()
        .filter(line -> !line.startsWith("#"));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void theJarFollowsTheContract(String line) throws IOException {
    String[] fields = line.split(" ");
    reopen(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
    store.code = fields[1];
    store.statuses.addAll(
        Collections.nCopies(Integer.parseInt(fields[2]), Integer.parseInt(fields[0])));
    String result = "stored";
    try {
      write(work, "x", bytes(1000));
      committed();
    } catch (CommitbridgeException e) {
      result = "failed";
    }
    assertEquals(fields[3], result);
    assertEquals(0, store.statuses.size());
  }
}

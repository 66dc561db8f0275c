package io.commitbridge.internal.settings;

import static java.util.Collections.singleton;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UnknownKeysTest {
  @ParameterizedTest
  @CsvSource({
    "commitbridge.idempotency-key, commitbridge.job.idempotency-key",
    "commitbridge.idempotencyKey, commitbridge.job.idempotency-key",
    "commitbridge.job.Idempotency-Key, commitbridge.job.idempotency-key",
    "commitbridge.run-id, commitbridge.job.run-id",
    "commitbridge.conflict_mode, commitbridge.conflict-mode",
    "spark.hadoop.commitbridge.keep-new-files, commitbridge.keep-new-files"})
  void refusesAnOptionThatResemblesKnownKey(String option, String meant) {
    String message = assertThrows(CommitbridgeException.class,
        () -> UnknownKeys.refuseNearMisses(singleton(option))).getMessage();
    assertTrue(message.endsWith("Write " + meant + ", or remove the option"), message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"commitbridge.job.idempotency-key", "commitbridge.object.metadata.A",
    "commitbridge.internal.statement-options", "commitbridge.of-a-later-release", "compression"})
  void acceptsOtherOptions(String option) {
    assertDoesNotThrow(() -> UnknownKeys.refuseNearMisses(singleton(option)));
  }
}

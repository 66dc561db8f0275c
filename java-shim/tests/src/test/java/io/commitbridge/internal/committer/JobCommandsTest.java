package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class JobCommandsTest {
  @Test
  void destinationIsQuotedForTheShell() {
    assertEquals("commitbridge jobs show t1 's3a://lake/Ann'\\''s $table'",
        JobCommands.advice("show", "t1", "s3a://lake/Ann's $table").split("`")[1]);
  }
}

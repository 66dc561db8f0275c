package io.commitbridge.internal.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.testing.Fixture;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Values that a key can't have: setupJob says which key, which value, and what is allowed. */
class ValuesTest extends Fixture {
  private void refused(String key, String value, String allowed) {
    String before = conf.get(key);
    conf.set(key, value);
    CommitbridgeException e = assertThrows(
        CommitbridgeException.class, () -> committer(task(0, 0)).setupJob(job()));
    assertEquals(CommitbridgeException.CONFIGURATION, e.getReason());
    assertTrue(e.getMessage().startsWith(key + " is '" + value + "': it must be "), e.getMessage());
    assertTrue(e.getMessage().contains(allowed), e.getMessage());
    if (before == null) {
      conf.unset(key);
    } else {
      conf.set(key, before);
    }
  }

  @Test
  void timesAreRefusedByName() {
    for (String key : Arrays.asList(ConfKeys.CONNECT_TIMEOUT, ConfKeys.RPC_TIMEOUT,
        ConfKeys.RPC_RETRY_TIMEOUT, ConfKeys.COMMIT_JOB_TIMEOUT, ConfKeys.UPLOAD_RETRY_TIMEOUT,
        ConfKeys.UPLOAD_CONNECT_TIMEOUT, ConfKeys.UPLOAD_READ_TIMEOUT)) {
      refused(key, "1 minute", "30s");
      refused(key, "-5s", "30s");
    }
  }

  @Test
  void sizesAndNumbersAreRefusedByName() {
    refused(ConfKeys.INLINE_LIMIT, "16KiB", "16k");
    refused(ConfKeys.INLINE_LIMIT, "much", "16k");
    refused(ConfKeys.INLINE_LIMIT, "-1", "16k");
    refused(ConfKeys.UPLOAD_PARALLELISM, "four", "at least 1");
    refused(ConfKeys.UPLOAD_PARALLELISM, "0", "at least 1");
  }

  @Test
  void wordsAreRefusedByName() {
    refused(ConfKeys.TLS_ENABLED, "yes", "true or false");
    refused(ConfKeys.SPARK_CHECK, "off", "fail or warn");
    refused(ConfKeys.TASK_RECORDS, "drivers", "client or driver");
    refused(ConfKeys.CONFLICT_MODE, "merge", "append, fail or replace");
    refused(ConfKeys.DATA_PLANE, "pigeon", "auto");
  }
}

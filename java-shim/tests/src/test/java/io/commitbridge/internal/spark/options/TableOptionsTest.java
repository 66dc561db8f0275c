package io.commitbridge.internal.spark.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.commitbridge.ConfKeys;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;

/** What Spark knows of the table is asked in the suite with real Sparks. */
class TableOptionsTest {
  @Test
  void optionsOfTheTableGiveWayToWhatTheSessionHas() {
    Map<String, String> session = Collections.singletonMap(ConfKeys.RPC_TIMEOUT, "30s");
    Configuration write = new Configuration(false);
    write.set(ConfKeys.CONFLICT_MODE, "replace");
    write.set(ConfKeys.JOB_TOKEN, "nightly");
    write.set(ConfKeys.RPC_TIMEOUT, "1s");
    write.set(ConfKeys.INLINE_LIMIT, "0");
    write.set("compression", "gzip");

    assertEquals(
        Arrays.asList(ConfKeys.CONFLICT_MODE, ConfKeys.JOB_TOKEN, ConfKeys.RPC_TIMEOUT),
        TableOptions.ignore(write, Arrays.asList("path", "compression", "Commitbridge.Conflict-Mode",
            ConfKeys.JOB_TOKEN, ConfKeys.RPC_TIMEOUT), session::get));

    assertNull(write.get(ConfKeys.CONFLICT_MODE));
    assertNull(write.get(ConfKeys.JOB_TOKEN));
    assertEquals("30s", write.get(ConfKeys.RPC_TIMEOUT));
    assertEquals("0", write.get(ConfKeys.INLINE_LIMIT), "given with the write itself");
    assertEquals("gzip", write.get("compression"), "not ours");
  }
}

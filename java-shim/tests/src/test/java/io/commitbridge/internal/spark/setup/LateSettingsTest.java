package io.commitbridge.internal.spark.setup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;

/** A session's configuration has the keys of the start under their long names too. */
class LateSettingsTest {
  @Test
  void onlyWhatTheSessionChangedIsFound() {
    Map<String, String> start = new HashMap<>();
    start.put("spark.hadoop.commitbridge.endpoints", "127.0.0.1:7420");
    start.put("spark.hadoop.commitbridge.rpc.timeout", "30s");
    Configuration write = new Configuration(false);
    start.forEach(write::set);
    write.set("commitbridge.rpc.timeout", "10s");
    write.set("spark.hadoop.commitbridge.spark.check", "warn");
    write.set("spark.hadoop.fs.s3a.endpoint", "http://elsewhere");

    assertEquals(Collections.emptyList(),
        LateSettings.of(write, key -> start.getOrDefault(key, "")));
    write.set("spark.hadoop.commitbridge.conflict-mode", "fail");
    assertEquals(Collections.singletonList("spark.hadoop.commitbridge.conflict-mode"),
        LateSettings.of(write, key -> start.getOrDefault(key, "")));
  }

  @Test
  void aValueWithAVariableIsComparedAsItWasWritten() {
    String endpoints = "${daemon.host}:7420";
    Configuration write = new Configuration(false);
    write.set("daemon.host", "127.0.0.1");
    write.set("spark.hadoop.commitbridge.endpoints", endpoints);

    assertEquals(Collections.emptyList(), LateSettings.of(write, key -> endpoints));
  }
}

package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Paths;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class PlaceTest {
  private static Place of(String uri) {
    return Place.of(new Path(uri));
  }

  @Test
  void agreesWithTheDaemon() throws Exception {
    int count = 0;
    try (Reader cases =
        Files.newBufferedReader(Paths.get("../../test/golden/directory-identity.json"))) {
      for (JsonElement each : JsonParser.parseReader(cases).getAsJsonObject()
          .getAsJsonArray("pairs")) {
        JsonObject pair = each.getAsJsonObject();
        Place a = of(pair.get("a").getAsString());
        Place b = of(pair.get("b").getAsString());
        String relation = a.equals(b) ? "same" : b.isWithin(a) ? "below"
            : a.overlaps(b) ? "above" : "apart";
        assertEquals(pair.get("relation").getAsString(), relation, pair.toString());
        count++;
      }
    }
    assertTrue(count > 0);
  }

  @Test
  void ossHdfsIsApartFromItsBucket() {
    assertFalse(of("oss://b.cn-shanghai.oss-dls.aliyuncs.com/t").overlaps(of("oss://b/t")));
  }

  @Test
  void onlyNamesBelowTheListedDirectoryCanHideAPlace() {
    Place table = of("s3a://lake/_t");
    for (String name : new String[] {"_temporary", ".staging/p=1", "p=1/_x", "p=1/.x/q=2"}) {
      assertTrue(table.child(name).isHiddenIn(table), name);
    }
    for (String name : new String[] {"_p=1", "p=_1/a.b", "a_"}) {
      assertFalse(table.child(name).isHiddenIn(table), name);
    }
    assertFalse(table.isHiddenIn(table));
  }

  @Test
  void pathBelowADirectoryHasNoOuterSlashes() {
    assertEquals("t/p=1", of("s3a://lake/t/p=1/").below(of("s3://lake/")));
    assertEquals("t", of("file:/t").below(of("file:///")));
    assertEquals("", of("s3a://lake/t").below(of("s3a://lake/t/p=1").parent()));
  }
}

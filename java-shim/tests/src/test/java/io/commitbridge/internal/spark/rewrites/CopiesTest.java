package io.commitbridge.internal.spark.rewrites;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.rewrites.Copies.Copy;
import io.commitbridge.internal.spark.scans.Glob;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class CopiesTest {
  private static final Place TABLE = Place.of(new Path("s3a://lake/t"));
  private final EarlierScan scan = new EarlierScan(
      ScanScope.ofGlob(new Glob(new Path("s3a://lake/t/*")), null), Collections.emptyList());
  private final Copies copies = new Copies(4 * scan.bytes());

  private Set<Copy> add(String path, Set<Copy> inputs) {
    Copy copy =
        new Copy(null, Place.of(new Path(path)), null, Collections.singletonList(scan), inputs);
    copies.add(copy, null);
    return Collections.singleton(copy);
  }

  private int scansBehind(Set<Copy> input) {
    return copies.scansBehind(input, TABLE, any -> false).stream().mapToInt(List::size).sum();
  }

  @Test
  void endlessChainOfCopiesKeepsOnlyItsLatestScans() {
    Set<Copy> input = Collections.emptySet();
    for (int i = 0; i < 100; i++) {
      input = add("s3a://lake/tmp" + i, input);
    }
    assertEquals(3, scansBehind(input));
  }

  @Test
  void chainEndsAtAWriteToTheDestination() {
    Set<Copy> rewrite = add("s3a://lake/t/p=1", add("s3a://lake/tmp", Collections.emptySet()));
    assertEquals(1, scansBehind(add("s3a://lake/t/_tmp", rewrite)));
  }
}

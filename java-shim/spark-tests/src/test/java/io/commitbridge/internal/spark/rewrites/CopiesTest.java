package io.commitbridge.internal.spark.rewrites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.testing.SharedSpark;
import java.util.Collections;
import java.util.Set;
import java.util.UUID;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;

class CopiesTest {
  private static final Place TABLE = Place.of(new Path("s3a://lake/t"));
  private final SparkSession session = SharedSpark.session();
  private final String directory = SharedSpark.ROOT_URI + "/" + UUID.randomUUID();
  private final EarlierScan scan = earlierScan();
  private final Copies copies = new Copies(4 * scan.bytes());

  private EarlierScan earlierScan() {
    session.sql("select 'old'").write().text(directory + "/t");
    Dataset<Row> frame = session.read().text(directory + "/t");
    frame.collectAsList();
    ExecutedScan executed = QueryScans.of(frame.queryExecution().executedPlan()).get(0);
    return new EarlierScan(executed, executed.scope(session).get());
  }

  private Set<Copy> add(String path, Set<Copy> inputs) {
    Copy copy = new Copy(null, Collections.singletonList(scan), inputs);
    copy.place = Place.of(new Path(path));
    copies.add(copy, null);
    return Collections.singleton(copy);
  }

  private int scansBehind(Set<Copy> input) {
    return copies.chainOf(input, TABLE).stream().mapToInt(copy -> copy.scans.size()).sum();
  }

  @Test
  void appendOfAnotherSessionFailsTheOverwriteFromACopy() {
    session.read().text(directory + "/t").write().text(directory + "/copy");
    session.newSession().sql("select 'new'").write().mode("append").text(directory + "/t");
    Exception error = assertThrows(Exception.class,
        () -> session.read().text(directory + "/copy").write().mode("overwrite")
            .text(directory + "/t"));
    assertTrue(error.toString().contains("STALE_READ"), error.toString());
    assertEquals(2, session.read().text(directory + "/t").count());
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

package io.commitbridge.internal.spark.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.ReadHistory.Read;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class ReadHistoryTest {
  private static final Path TABLE = new Path("s3a://lake/t");
  private static final Place PLACE = Place.of(TABLE);

  private final ReadHistory history = new ReadHistory();

  private static Read daysAgo(int days, boolean isConsistent) {
    return new Read(System.nanoTime() - TimeUnit.DAYS.toNanos(days), isConsistent);
  }

  private long ageInDays(Path destination) {
    return TimeUnit.MILLISECONDS.toDays(history.of(destination).age().getMillis());
  }

  @Test
  void readAppliesAboveAndBelowItsDirectoryUnderAnyScheme() {
    history.add(PLACE, ReadHistory.PLAIN);
    history.add(ReadHistory.placeOfFile(new Path("s3a://lake/u/a.csv")), ReadHistory.PLAIN);
    for (String name : new String[] {"", "t", "t/p=1", "u"}) {
      assertNotNull(history.of(new Path("s3://lake/" + name)), name);
    }
    assertNull(history.of(new Path("s3a://lake/t2")));
    assertNull(history.of(new Path("s3a://lake/u/inner")));
    assertEquals(TABLE, history.outermostRead(new Path(TABLE, "p=1")));
  }

  @Test
  void oldestReadGivesTheAgeAndAnyPlainReadMakesItPlain() {
    history.add(PLACE, daysAgo(2, true));
    assertTrue(history.of(TABLE).age().getConsistent());
    history.add(PLACE.child("p=1"), daysAgo(1, false));
    assertEquals(2, ageInDays(TABLE));
    assertFalse(history.of(TABLE).age().getConsistent());
  }

  @Test
  void onlyScanAfterRefusalResetsTheAgeAndOnlyForThatDestination() {
    history.add(Place.of(new Path("s3://lake/")), daysAgo(2, false));
    history.readAgain(Collections.singleton(PLACE));
    history.refused(TABLE);
    history.readAgain(Collections.singleton(Place.of(new Path("s3://lake/u/"))));
    assertEquals(2, ageInDays(TABLE));
    history.readAgain(Collections.singleton(PLACE));
    assertEquals(0, ageInDays(TABLE));
    assertEquals(2, ageInDays(new Path("s3a://lake/v")));
  }

  @Test
  void readOfAnotherPartitionCoversTheTable() {
    Path second = new Path(TABLE, "run=2/p=0");
    history.add(Place.of(second), daysAgo(1, false));
    assertEquals(0, history.of(second).age().getLevelsAbove());
    history.add(PLACE.child("run=1"), daysAgo(2, false));
    assertEquals(2, history.of(second).age().getLevelsAbove());
    assertEquals(2, ageInDays(second));
    history.refused(second);
    history.readAgain(Collections.singleton(PLACE.child("run=1")));
    assertEquals(0, ageInDays(new Path(TABLE, "run=3")));
    assertEquals(2, ageInDays(second));
  }

  @Test
  void indexIsRefreshedOncePerRefusal() {
    Set<Place> places = Collections.singleton(PLACE);
    AtomicInteger refreshes = new AtomicInteger();
    for (int refusals = 0; refusals < 3; refusals++) {
      history.refreshIfStale(this, places, refreshes::incrementAndGet);
      history.refreshIfStale(this, places, refreshes::incrementAndGet);
      assertEquals(refusals, refreshes.get());
      history.refused(TABLE);
    }
  }

  @Test
  void readBeyondTheLimitAppliesEverywhere() {
    for (int i = 0; i <= ReadHistory.MAX_PLACES; i++) {
      history.add(Place.of(new Path("s3://other/" + i + "/")), ReadHistory.PLAIN);
    }
    assertNotNull(history.of(TABLE));
  }
}

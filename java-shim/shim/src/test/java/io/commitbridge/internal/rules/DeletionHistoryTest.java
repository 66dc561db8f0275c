package io.commitbridge.internal.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.rules.DeletionHistory.Deletion;
import java.util.Collections;
import java.util.Map;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class DeletionHistoryTest {
  private static final Path TABLE = new Path("s3a://lake/t");
  private static final Map<String, Long> NOTHING = Collections.emptyMap();
  private static final Map<String, Long> CHECKPOINT =
      Collections.singletonMap(DeletionHistory.ANY_SCAN, DeletionHistory.LONG_AGO);

  private final DeletionHistory history = new DeletionHistory();
  private final Object session = new Object();

  private void delete(String directory, boolean removedFiles) {
    history.add(new Deletion(TABLE, new Path(directory), removedFiles, System.nanoTime()));
  }

  @Test
  void aPartitionElsewhereCountsForItsTableAndForNoOther() {
    delete("s3a://archive/old", true);
    assertEquals(1, history.before(new Path("s3://lake/t"), session, "k").size());
    assertEquals(0, history.before(new Path("s3a://lake/t2"), session, "k").size());
  }

  @Test
  void theDropOfAnExternalTableWaivesRefusalsButFreesNoKey() {
    delete("s3a://lake/t", false);
    assertTrue(history.isRefill(TABLE, session, "k"));
    assertFalse(history.isEmptied(TABLE));
    assertEquals(0, history.before(TABLE, session, "k").size());
  }

  @Test
  void refusalsReturnAfterAWriteExceptForItsOwnKeyAndSession() {
    delete("s3a://lake/t", true);
    history.written(TABLE, session, "k", NOTHING);
    assertTrue(history.isRefill(TABLE, session, "k"));
    assertFalse(history.isRefill(TABLE, session, "other"));
    assertFalse(history.isRefill(TABLE, new Object(), "k"));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void anOverwriteThatMayHaveReadItsTableIsNoDeletion() {
    history.missedScans();
    for (String source : new String[] {ReadHistory.placeOf(TABLE), DeletionHistory.ANY_SCAN}) {
      long now = System.nanoTime();
      history.overwritten(
          TABLE, Collections.singleton(TABLE), Collections.singletonMap(source, now), now);
    }
    assertEquals(0, history.before(TABLE, session, "k").size());
  }

  @Test
  void aCheckpointCannotHoldATableThatWasFirstReadAfterItsDeletion() {
    history.scanned(Collections.singleton("//lake/t2/"));
    delete("s3a://lake/t", true);
    history.scanned(Collections.singleton("//lake/t/"));
    history.written(TABLE, session, null, CHECKPOINT);
    assertEquals(1, history.before(TABLE, session, "k").size());
  }

  @Test
  void aDirectoryThatWasFoundEmptyFreesKeysButWaivesNoRefusal() {
    history.foundEmpty(new Deletion(TABLE, TABLE, true, System.nanoTime()));
    assertEquals(1, history.before(TABLE, session, "k").size());
    assertFalse(history.isRefill(TABLE, session, "k"));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void noMoreDeletionsAreKeptThanSetupJobAccepts() {
    for (int i = 0; i <= DeletionHistory.MAX_ENTRIES; i++) {
      delete("s3a://lake/t/p=" + i, true);
    }
    assertEquals(10_000, history.before(TABLE, session, "k").size());
    assertFalse(history.isEmptied(new Path("s3a://lake/t/p=0")));
  }
}

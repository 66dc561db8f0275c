package io.commitbridge.internal.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.rules.DeletionHistory.Deletion;
import java.util.Collections;
import java.util.Set;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class DeletionHistoryTest {
  private static final Path TABLE = new Path("s3a://lake/t");
  private static final Set<String> NOTHING = Collections.emptySet();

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
    for (String source : new String[] {ReadHistory.placeOf(TABLE), DeletionHistory.ANYWHERE}) {
      history.overwritten(
          TABLE, Collections.singleton(TABLE), Collections.singleton(source), System.nanoTime());
    }
    assertEquals(0, history.before(TABLE, session, "k").size());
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

package io.commitbridge.internal.spark.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.spark.history.Deletion.Kind;
import java.util.Arrays;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class DeletionHistoryTest {
  private static final Path TABLE = new Path("s3a://lake/t");

  private final DeletionHistory history = new History().deletions;
  private final Object session = new Object();

  private void delete(String directory, Kind kind) {
    history.add(new Deletion(TABLE, new Path(directory), kind, session, System.nanoTime()));
  }

  private List<Deletion> before(Path destination) {
    return history.sinceUseOf(destination, "k");
  }

  @Test
  void aPartitionElsewhereCountsForItsTableAndForNoOther() {
    delete("s3a://archive/old", Kind.DELETED);
    assertEquals(1, before(new Path("s3://lake/t")).size());
    assertEquals(0, before(new Path("s3a://lake/t2")).size());
    assertEquals(0, before(new Path("oss://lake/t")).size());
  }

  @Test
  void theDropOfAnExternalTableIsADeletionThatEmptiesNothing() {
    delete("s3a://lake/t", Kind.LEFT_FILES);
    assertEquals(1, before(TABLE).size());
    assertTrue(history.awaitsRefill(TABLE, "k"));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void aStatementThatFoundNothingIsADeletionThatWaivesNoRefusal() {
    delete("s3a://lake/t", Kind.FOUND_NOTHING);
    assertEquals(1, before(TABLE).size());
    assertFalse(history.awaitsRefill(TABLE, "k"));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void refusalsReturnAfterAWriteExceptForItsOwnKey() {
    delete("s3a://lake/t", Kind.DELETED);
    assertTrue(history.isEmptied(TABLE));
    history.filled(TABLE, "first");
    assertTrue(history.awaitsRefill(TABLE, "first"));
    assertFalse(history.awaitsRefill(TABLE, "other"));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void aDropByNameKeepsItsTimeAndItsSession() {
    history.droppedByName(Arrays.asList("default", "t"), session);
    history.used(TABLE, "later");
    history.locateDrops(name -> null);
    assertEquals(0, before(TABLE).size());
    history.locateDrops(name -> TABLE);
    assertEquals(0, history.sinceUseOf(TABLE, "later").size());
    assertFalse(before(TABLE).get(0).toMessage(session).getByOtherSession());
    assertTrue(before(TABLE).get(0).toMessage(new Object()).getByOtherSession());
  }

  @Test
  void aDropByNameDoesNotReplaceALaterDeletion() {
    history.droppedByName(Arrays.asList("default", "t"), new Object());
    delete("s3a://lake/t", Kind.FOUND_NOTHING);
    history.locateDrops(name -> TABLE);
    assertFalse(before(TABLE).get(0).toMessage(session).getByOtherSession());
  }

  @Test
  void aFullHistoryReportsItsOldestDeletionsAsOneOfTheirTable() {
    for (int i = 0; i <= History.MAX_ENTRIES; i++) {
      delete("s3a://lake/t/p=" + i, Kind.DELETED);
    }
    assertEquals(10_000, before(TABLE).size());
    Deletion forgotten = before(new Path("s3a://lake/t/p=0")).get(0);
    assertEquals(TABLE, forgotten.directory);
    assertTrue(forgotten.toMessage(session).getByOtherSession());
    assertEquals(0, before(new Path("s3a://lake/t2")).size());
    assertFalse(history.isEmptied(new Path("s3a://lake/t/p=0")));
  }
}

package io.commitbridge.internal.spark.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.Deletion.Kind;
import io.commitbridge.internal.spark.history.DeletionHistory.Write;
import io.commitbridge.internal.spark.statement.WriteSources;
import io.commitbridge.proto.v1.OwnDeletion;
import java.io.FileNotFoundException;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.RemoteIterator;
import org.junit.jupiter.api.Test;

class DeletionHistoryTest {
  private static final Path TABLE = new Path("s3a://lake/t");
  private static final Path COPY = new Path("s3a://lake/copy");

  private final History record = new History();
  private final DeletionHistory history = record.deletions;
  private final Object session = new Object();

  /** A store without any directory. */
  static final class EmptyStore extends RawLocalFileSystem {
    @Override
    public RemoteIterator<LocatedFileStatus> listFiles(Path path, boolean recursive)
        throws FileNotFoundException {
      throw new FileNotFoundException(path.toString());
    }
  }

  private void delete(String directory, Kind kind) {
    history.add(new Deletion(TABLE, new Path(directory), kind, session, System.nanoTime()));
  }

  private Write write(Path destination, WriteSources sources) {
    Write write = new Write(destination, session, sources);
    write.key = "first";
    return write;
  }

  private void read() {
    record.reads.keep(Collections.singleton(Place.of(TABLE)));
  }

  private List<OwnDeletion> before(Path destination) {
    return history.before(destination, session, "k", true).toMessages();
  }

  private OwnDeletion latest() {
    DeletionReport report = history.before(TABLE, session, "k", true);
    Configuration conf = new Configuration(false);
    conf.setClass("fs.s3a.impl", EmptyStore.class, FileSystem.class);
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    assertTrue(report.examine(conf));
    return report.toMessages().get(report.toMessages().size() - 1);
  }

  @Test
  void aPartitionElsewhereCountsForItsTableAndForNoOther() {
    delete("s3a://archive/old", Kind.DELETED);
    assertEquals(1, before(new Path("s3://lake/t")).size());
    assertEquals(0, before(new Path("s3a://lake/t2")).size());
    assertEquals(0, before(new Path("oss://lake/t")).size());
  }

  @Test
  void theDropOfAnExternalTableWaivesOnlyRefusalsOfOverwritesAndFreesNoKey() {
    delete("s3a://lake/t", Kind.LEFT_FILES);
    assertTrue(history.isRefill(TABLE, session, "k", false));
    assertFalse(history.isRefill(TABLE, session, "k", true));
    assertFalse(history.isEmptied(TABLE));
    assertEquals(0, before(TABLE).size());
  }

  @Test
  void refusalsReturnAfterAWriteExceptForItsOwnKeyAndSession() {
    delete("s3a://lake/t", Kind.DELETED);
    history.written(write(TABLE, new WriteSources()));
    assertTrue(history.isRefill(TABLE, session, "first", true));
    assertFalse(history.isRefill(TABLE, session, "other", true));
    assertFalse(history.isRefill(TABLE, new Object(), "first", true));
    assertFalse(history.isEmptied(TABLE));
  }

  @Test
  void constantsAreInDoubtOnlyIfTheTableWasReadBeforeItsDeletion() {
    WriteSources constants = new WriteSources();
    constants.hasConstants = true;
    delete("s3a://lake/t", Kind.DELETED);
    read();
    history.written(write(TABLE, constants));
    assertFalse(latest().hasRefillAgeMillis());
    delete("s3a://lake/t", Kind.DELETED);
    history.written(write(TABLE, constants));
    assertTrue(latest().hasRefillAgeMillis());
    // A seed's further batches have the same key.
    assertTrue(history.isRefill(TABLE, session, "first", true));
  }

  @Test
  void aRerunIsTrustedUnlessItMayHaveACheckpointOfTheTable() {
    Write rerun = write(TABLE, new WriteSources());
    rerun.sources.hasUnknown = true;
    rerun.isRerun = true;
    delete("s3a://lake/t", Kind.DELETED);
    history.written(rerun);
    assertFalse(latest().hasRefillAgeMillis());
    read();
    delete("s3a://lake/t", Kind.DELETED);
    history.written(rerun);
    assertTrue(latest().hasRefillAgeMillis());
  }

  @Test
  void aTableThatAnotherSessionHasCreatedWithARepeatedKeyIsInDoubtUntilItsNextDeletion() {
    for (Object creator : new Object[] {session, new Object()}) {
      delete("s3a://lake/t", Kind.DELETED);
      Write rerun = new Write(TABLE, creator, new WriteSources());
      rerun.isRerun = true;
      history.written(rerun);
      assertFalse(latest().hasRefillAgeMillis());
      rerun.createsTable = true;
      history.written(rerun);
      assertEquals(creator != session, latest().hasRefillAgeMillis());
    }
    delete("s3a://lake/t", Kind.DELETED);
    assertFalse(latest().hasRefillAgeMillis());
  }

  @Test
  void aCompactionUndoesOnlyItsOwnDeletion() {
    delete("s3a://lake/t", Kind.DELETED);
    history.written(write(COPY, WriteSources.copyOf(TABLE)));
    delete("s3a://lake/t", Kind.DELETED);
    assertEquals(2, before(TABLE).size());
    history.written(write(TABLE, WriteSources.copyOf(COPY)));
    assertEquals(1, before(TABLE).size());
  }

  @Test
  void aCopyThatLacksALaterWriteUndoesNoDeletion() {
    history.written(write(COPY, WriteSources.copyOf(TABLE)));
    history.written(write(TABLE, new WriteSources()));
    delete("s3a://lake/t", Kind.DELETED);
    history.written(write(TABLE, WriteSources.copyOf(COPY)));
    assertEquals(1, before(TABLE).size());
  }

  @Test
  void aDirectoryThatWasFoundEmptyFreesKeysButWaivesNoRefusal() {
    delete("s3a://lake/t", Kind.NEW_TABLE);
    assertEquals(1, before(TABLE).size());
    assertFalse(history.isRefill(TABLE, session, "k", true));
    assertFalse(history.isEmptied(TABLE));
  }

  private FileStatus fileOf(Write write) {
    write.startMillis = System.currentTimeMillis();
    return new FileStatus(1, false, 1, 1, write.startMillis, new Path(TABLE, "part-" + write.id));
  }

  private Write namedWrite(Path destination) {
    Write write = write(destination, new WriteSources());
    write.id = UUID.randomUUID().toString();
    return write;
  }

  @Test
  void aFileIsOwnOnlyIfItWasWrittenToItsTableAfterTheDeletion() {
    Write earlier = namedWrite(TABLE);
    history.written(earlier);
    Deletion deletion = new Deletion(TABLE, TABLE, Kind.DELETED, session, System.nanoTime());
    Write elsewhere = namedWrite(COPY);
    history.written(elsewhere);
    Write running = namedWrite(TABLE);
    history.started(running);
    assertNotNull(history.log.writerOf(fileOf(running), deletion));
    assertNull(history.log.writerOf(fileOf(earlier), deletion));
    assertNull(history.log.writerOf(fileOf(elsewhere), deletion));

    Write unnamed = write(TABLE, new WriteSources());
    FileStatus file = fileOf(unnamed);
    assertNull(history.log.writerOf(file, deletion));
    history.written(unnamed);
    assertNotNull(history.log.writerOf(file, deletion));
    assertNull(history.log.writerOf(fileOf(elsewhere), deletion));
  }

  @Test
  void aRefillIsInDoubtOnceTheHistoryHasForgottenItsSources() {
    delete("s3a://lake/t", Kind.DELETED);
    history.written(write(TABLE, WriteSources.copyOf(new Path(TABLE, "p=1"))));
    assertFalse(latest().hasRefillAgeMillis());
    for (int table = 0; table <= Origins.MAX_ROOTS_OF_HISTORY / Origins.MAX_ROOTS; table++) {
      WriteSources sources = new WriteSources();
      for (int file = 0; file < Origins.MAX_ROOTS; file++) {
        sources.roots.add(new Path("s3a://landing/" + file));
      }
      history.written(write(new Path(COPY, "t" + table), sources));
    }
    assertEquals(Origins.MAX_ROOTS_OF_HISTORY, history.log.all().stream()
        .mapToInt(write -> write.origins == null ? 0 : write.origins.roots.size()).sum());
    assertTrue(latest().hasRefillAgeMillis());
  }

  @Test
  void noMoreDeletionsAreKeptThanSetupJobAccepts() {
    for (int i = 0; i <= History.MAX_ENTRIES; i++) {
      delete("s3a://lake/t/p=" + i, Kind.DELETED);
    }
    assertEquals(10_000, before(TABLE).size());
    assertFalse(history.isEmptied(new Path("s3a://lake/t/p=0")));
  }
}

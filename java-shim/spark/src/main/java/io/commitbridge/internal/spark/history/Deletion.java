package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.proto.v1.OwnDeletion;
import java.lang.ref.WeakReference;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.fs.Path;

/** What one statement has deleted in one directory of a table. */
public final class Deletion {
  /** What has happened to the directory's files. All kinds mean the same for a used key. */
  public enum Kind {
    DELETED,
    /** The table has lost the files, but they stay, as after the drop of an external table. */
    LEFT_FILES,
    /** The statement may have found nothing to delete. */
    FOUND_NOTHING
  }

  public final Path directory;
  final Place place;
  /** A partition's location may be outside its table, which is the destination of a write. */
  final Place table;
  private final Path tableDirectory;
  final Kind kind;
  final long nanos;
  final long millis = System.currentTimeMillis();
  /** The statement's session, or null if the deletion counts for every session. */
  private final WeakReference<Object> session;

  /** Whether the application has written rows to the table since. The history guards this field. */
  boolean isFilled;
  /** The key of the first such write, or null. The history guards this field too. */
  String fillingKey;

  public Deletion(Path table, Path directory, Kind kind, Object session, long nanos) {
    this.directory = directory;
    place = Place.of(directory);
    this.table = Place.of(table);
    tableDirectory = table;
    this.kind = kind;
    this.session = session == null ? null : new WeakReference<>(session);
    this.nanos = nanos;
  }

  /** Has the age at this moment, so each try of a call must ask again. */
  public OwnDeletion toMessage(Object writingSession) {
    return OwnDeletion.newBuilder().setDirectory(directory.toString())
        .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos))
        .setByOtherSession(session != null && session.get() != writingSession).build();
  }

  /** Returns a deletion of the whole table by no writer's session, which refuses older keys. */
  Deletion widened() {
    return new Deletion(tableDirectory, tableDirectory, Kind.FOUND_NOTHING, new Object(), nanos);
  }

  boolean affects(Place destination) {
    return table.equals(destination) || place.overlaps(destination);
  }
}

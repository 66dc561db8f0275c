package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.engine.Place;
import java.lang.ref.WeakReference;
import org.apache.hadoop.fs.Path;

/**
 * What one statement has deleted in one directory of a table. {@link DeletionHistory} guards the
 * fields that can change.
 */
public final class Deletion {
  /** What the statement has done to the directory's files. */
  public enum Kind {
    /** The statement has deleted the files. */
    DELETED,
    /** The statement has deleted files on a store that the daemon does not serve. */
    UNBRIDGED,
    /** The statement has left the files in place, as the drop of an external table does. */
    LEFT_FILES,
    /** The statement has created a table in an empty directory, and is no deleting statement. */
    NEW_TABLE,
    /** The statement would have deleted the files, but it may have found none. */
    INTENDED
  }

  final Path directory;
  final Place place;
  /** A partition's location may be outside its table, which is the destination of a write. */
  final Path tableDirectory;
  final Place table;
  final Kind kind;
  final long nanos;
  /** The statement's session, or null if that is unknown. */
  private final WeakReference<Object> session;

  /** The session of the first write after the deletion, or null before that write. */
  WeakReference<Object> writer;
  /** The key of that first write, or null. Its session may refill in several writes with it. */
  String writersKey;
  /** The session of a write with a used key that has recreated the table, or null. */
  WeakReference<Object> creator;
  /** The last time that a refill got rows which may be copies of the deleted rows. */
  long doubtNanos = Origins.NEVER;
  /** Whether a write without a used key has brought rows into the table since the deletion. */
  boolean hasUnkeyedWrite;
  /** Whether a rewrite has read files here that the application had not written. */
  boolean hadOtherFiles;

  public Deletion(Path table, Path directory, Kind kind, Object session, long nanos) {
    this.directory = directory;
    place = Place.of(directory);
    tableDirectory = table;
    this.table = Place.of(table);
    this.kind = kind;
    this.session = session == null ? null : new WeakReference<>(session);
    this.nanos = nanos;
  }

  /** Whether the directory was empty at that time, so that the rows of earlier keys were gone. */
  boolean leftNoFiles() {
    return kind == Kind.DELETED || kind == Kind.NEW_TABLE;
  }

  /** Whether the statement was meant to delete the directory's rows, even if there were none. */
  boolean isDeletingStatement() {
    return kind == Kind.DELETED || kind == Kind.INTENDED;
  }

  /**
   * Whether the next write must not be refused, because the user would be left without the table.
   * An append to files that are still in place can be refused without harm. It could double their
   * rows if it went on without its key.
   */
  boolean waivesRefusalOf(boolean isAppend) {
    return kind == Kind.DELETED || kind == Kind.UNBRIDGED || kind == Kind.LEFT_FILES && !isAppend;
  }

  boolean isByOtherSessionThan(Object other) {
    return session != null && session.get() != other;
  }

  /**
   * Whether another session may have loaded the deleted rows again from their source. A write that
   * creates the table may have all of them even if its key is used, as in dbt's full refresh.
   */
  boolean mayBeReloadedByOtherThan(Object other) {
    return hasUnkeyedWrite && writer.get() != other || creator != null && creator.get() != other;
  }

  boolean affects(Place destination) {
    return table.equals(destination) || place.overlaps(destination);
  }

  /** Whether the rows of this directory are among those of another place. */
  boolean isPartOf(Place other) {
    return other != null && (table.equals(other) || place.isWithin(other));
  }
}

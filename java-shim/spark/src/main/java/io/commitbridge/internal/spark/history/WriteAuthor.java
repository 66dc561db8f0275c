package io.commitbridge.internal.spark.history;

import io.commitbridge.internal.spark.statement.RunningStatement;
import java.lang.ref.WeakReference;
import java.util.Objects;
import org.apache.spark.sql.SparkSession;

/**
 * Who runs a write: a Spark session, or the streaming query if the write is part of a batch. The
 * sessions of a server and the streams of an application know nothing of each other, so each is a
 * job of its own.
 */
public final class WriteAuthor {
  /** Weak, because the history of writes outlives the sessions of a server. */
  private final WeakReference<Object> session;
  /** Null outside a stream. The function of foreachBatch may write with the program's session. */
  private final String streamId;

  /** Describes the write that the current thread runs. */
  public static WriteAuthor of(SparkSession session) {
    return new WriteAuthor(session, RunningStatement.streamId(session));
  }

  WriteAuthor(Object session, String streamId) {
    this.session = new WeakReference<>(session);
    this.streamId = streamId;
  }

  /** The session of the other author must still be in use. */
  public boolean isSameAs(WriteAuthor other) {
    return Objects.equals(streamId, other.streamId)
        && (streamId != null || session.get() == other.session.get());
  }
}

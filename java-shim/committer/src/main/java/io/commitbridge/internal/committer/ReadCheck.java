package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.Interrupts;
import io.commitbridge.internal.daemon.NamedReads;
import io.commitbridge.proto.v1.ReadDirectory;
import io.commitbridge.proto.v1.ReadExtent;
import java.io.IOException;
import java.util.Collections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the reads that a commit names, and reports an overwrite that is not checked. */
public final class ReadCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ReadCheck.class);
  private static final String NOT_CHECKED = "The overwrite of {} may delete what other jobs have"
      + " written since its read. It is not checked, because {}";
  private static final String TOO_LARGE = "LIMIT_EXCEEDED";

  private final String destination;
  private NamedReads reads;
  /** What the daemon has compared, or will compare. */
  private NamedReads checked;

  ReadCheck(String destination) {
    this.destination = destination;
  }

  /** Returns the error of an overwrite that has read what it replaces, but cannot be checked. */
  public static CommitbridgeException failure(
      Object destination, boolean keepsNewFiles, String reason, String detail, Throwable cause) {
    return new CommitbridgeException(reason, "The overwrite of " + destination + " changed nothing,"
        + " because it could not be checked for lost updates. " + detail + ". If no other job"
        + " writes there, you can set " + ConfKeys.SPARK_LOST_UPDATE_CHECK + "=false"
        + (keepsNewFiles ? " and remove " + ConfKeys.KEEP_NEW_FILES : ""), cause);
  }

  /** Says that an overwrite has read files that it replaces, and is not checked. */
  public static void warn(Object destination, String causeAndFix) {
    LOG.warn(NOT_CHECKED, destination, causeAndFix);
  }

  /** Says that an overwrite is not checked, if nothing shows that it rewrites any rows. */
  public static void inform(Object destination, String cause) {
    LOG.info(NOT_CHECKED, destination, cause);
  }

  /** Sets the reads, which may be null. */
  void name(NamedReads named) throws IOException {
    reads = named;
    checked = named;
    if (reads != null && reads.count() > NamedReads.MAX_COUNT) {
      throw failure(destination, reads.keepsNewFiles(), TOO_LARGE, "It has read " + reads.count()
          + " files and directories, and the limit is " + NamedReads.MAX_COUNT + ". Overwrite"
          + " fewer partitions at once", null);
    }
  }

  /**
   * Call this if the read files have been checked and then dropped. A read of an empty directory
   * lets the commit replace no file.
   */
  void afterDrop(boolean needsEmptyDestination) {
    ReadDirectory empty = ReadDirectory.newBuilder().setExtent(ReadExtent.READ_EXTENT_TREE).build();
    reads = needsEmptyDestination ? new NamedReads(Collections.singletonList(empty), false) : null;
  }

  /** Returns null if the commit is not checked. */
  NamedReads reads() {
    return reads;
  }

  /** Runs a commit. A daemon or a proxy may have a lower limit for its reads than the jar. */
  void send(Interrupts.Action commit) throws IOException {
    try {
      commit.run();
    } catch (IOException e) {
      if (reads == null || !FailedCommit.reason(e).equals(TOO_LARGE)) {
        throw e;
      }
      throw new CommitbridgeException(TOO_LARGE, e.getMessage() + ". If the list of the files that"
          + " the job has read is too large, overwrite fewer partitions at once. If no other job"
          + " writes there, you can set " + ConfKeys.SPARK_LOST_UPDATE_CHECK + "=false", e);
    }
  }

  /** Returns what the log line of the commit says about the check. */
  String describe(long keptFiles) {
    return checked == null ? ""
        : " checked=" + checked.files()
            + (checked.keepsNewFiles() || keptFiles > 0 ? " kept=" + keptFiles : "");
  }
}

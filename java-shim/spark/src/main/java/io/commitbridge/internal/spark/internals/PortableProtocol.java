package io.commitbridge.internal.spark.internals;

import java.io.Serializable;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.spark.internal.io.FileCommitProtocol;
import org.apache.spark.internal.io.FileCommitProtocol.TaskCommitMessage;
import scala.collection.Iterator;

/** A commit protocol that runs on both Scala versions, whose signatures of commitJob differ. */
public abstract class PortableProtocol extends FileCommitProtocol implements Serializable {
  private static final long serialVersionUID = 1L;

  /** The signature that Spark calls on Scala 2.12. */
  @Override
  public void commitJob(JobContext context, scala.collection.Seq<TaskCommitMessage> commits) {
    commitJob(context, commits.iterator());
  }

  /** The signature that Spark calls on Scala 2.13. */
  public void commitJob(
      JobContext context, scala.collection.immutable.Seq<TaskCommitMessage> commits) {
    commitJob(context, commits.iterator());
  }

  public abstract void commitJob(JobContext context, Iterator<TaskCommitMessage> commits);
}

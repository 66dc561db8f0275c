package io.commitbridge.internal.committer;

import io.commitbridge.internal.settings.Settings;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskID;

/**
 * Lets several vertices of a Tez DAG write to one destination. Tez calls setupJob once for each
 * vertex, and each vertex numbers its tasks from 0. See docs/design/hadoop.md#job-identity.
 */
final class TezDags {
  /** The first number is the cluster's timestamp. */
  private static final Pattern DAG_ID = Pattern.compile("dag_(\\d+)_\\d+_\\d+");
  private static final int TASKS_PER_VERTEX = 1_000_000;
  /** With this many vertices, every task number still fits an int. */
  private static final int MAX_VERTICES = 2_000;
  /** All setupJob calls of a DAG attempt come from one application master. */
  private static final String THIS_JVM = UUID.randomUUID().toString();

  private TezDags() {}

  static boolean isDag(Configuration conf) {
    return dagId(conf).matches();
  }

  /** The setup id that all vertices of the DAG share. */
  static String setupId(Configuration conf) {
    return THIS_JVM + "-" + Settings.shortHash(conf.getTrimmed(JobTokens.TEZ_COMMITTER_UUID));
  }

  /** The attempt id with a task number that is unique in the DAG. Other engines keep their id. */
  static TaskAttemptID attemptId(Configuration conf, TaskAttemptID id) {
    Matcher dag = dagId(conf);
    if (!dag.matches()) {
      return id;
    }
    // Tez appends the vertex index to the cluster's timestamp. The application master omits it.
    String identifier = id.getJobID().getJtIdentifier();
    String timestamp = dag.group(1);
    int vertex = identifier.matches(timestamp + "\\d{0,4}")
        ? Integer.parseInt("0" + identifier.substring(timestamp.length())) : -1;
    TaskID task = id.getTaskID();
    if (vertex < 0 || vertex >= MAX_VERTICES || task.getId() >= TASKS_PER_VERTEX) {
      throw new IllegalArgumentException(
          "Cannot give " + id + " a task number that is unique in " + dag.group() + ". Write with"
              + " the attempt id that Tez's MROutput provides, in a DAG of at most " + MAX_VERTICES
              + " vertices with at most " + TASKS_PER_VERTEX + " tasks each");
    }
    return new TaskAttemptID(
        new TaskID(task.getJobID(), task.getTaskType(), vertex * TASKS_PER_VERTEX + task.getId()),
        id.getId());
  }

  private static Matcher dagId(Configuration conf) {
    return DAG_ID.matcher(conf.getTrimmed(JobTokens.TEZ_COMMITTER_UUID, ""));
  }
}

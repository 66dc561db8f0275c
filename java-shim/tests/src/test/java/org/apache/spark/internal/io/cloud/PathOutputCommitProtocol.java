package org.apache.spark.internal.io.cloud;

import org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol;

/** Stands in for the one of spark-hadoop-cloud, which isn't on this class path. */
public class PathOutputCommitProtocol extends SQLHadoopMapReduceCommitProtocol {
  private static final long serialVersionUID = 1L;

  public PathOutputCommitProtocol(String jobId, String path, boolean dynamic) {
    super(jobId, path, dynamic);
  }
}

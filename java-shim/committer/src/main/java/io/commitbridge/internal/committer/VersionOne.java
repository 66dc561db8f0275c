package io.commitbridge.internal.committer;

import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;

/** Selects FileOutputCommitter's algorithm 1, which shows no file before the job commits. */
final class VersionOne {
  private VersionOne() {}

  /** Returns a copy for FileOutputCommitter's constructor, which alone reads the setting. */
  static JobConf of(Configuration conf) {
    JobConf copy = new JobConf(conf);
    copy.setInt(FileOutputCommitter.FILEOUTPUTCOMMITTER_ALGORITHM_VERSION, 1);
    return copy;
  }
}

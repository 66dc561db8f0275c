package io.commitbridge.internal.spark.protocol;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.ObjectOptions;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.compress.CompressionCodec;
import org.apache.hadoop.io.compress.CompressionCodecFactory;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.internal.io.HadoopMapReduceCommitProtocol;

/**
 * Names the files of a task. Without {@link ConfKeys#FILE_NAME} the names come from Spark's own
 * protocol, because they differ between versions of Spark.
 */
final class FileNames extends HadoopMapReduceCommitProtocol {
  private static final long serialVersionUID = 1L;

  /** The task attempt that has already used the exact name. */
  private transient TaskAttemptID named;

  FileNames(String jobId, String path) {
    super(jobId, path, false);
  }

  String of(TaskAttemptContext context, FileNameSpec spec) throws CommitbridgeException {
    Configuration conf = context.getConfiguration();
    String name = ObjectOptions.fileName(conf);
    if (name.isEmpty()) {
      return getFilename(context, spec);
    }
    // The daemon cannot detect this case, because the second file would overwrite the first.
    if (context.getTaskAttemptID().equals(named)) {
      throw new CommitbridgeException("TOO_MANY_FILES", "The task writes more than one file, but "
          + ConfKeys.FILE_NAME + " allows only one. Remove partitionBy and maxRecordsPerFile, or"
          + " unset the key");
    }
    if (!spec.prefix().isEmpty() || spec.suffix().startsWith("_")) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The files of a bucketed"
          + " table need the number of their bucket in their names. Unset " + ConfKeys.FILE_NAME);
    }
    requireCodecSuffix(name, spec, conf);
    named = context.getTaskAttemptID();
    return name;
  }

  /** Readers of text formats recognise compression by the name, and web clients by a header. */
  private static void requireCodecSuffix(String name, FileNameSpec spec, Configuration conf)
      throws CommitbridgeException {
    CompressionCodec codec =
        new CompressionCodecFactory(conf).getCodec(new Path("file" + spec.suffix()));
    if (codec != null && !name.endsWith(codec.getDefaultExtension())
        && conf.getTrimmed(ConfKeys.OBJECT_CONTENT_ENCODING, "").isEmpty()) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The file is compressed,"
          + " but readers could not tell that from the name " + name + ". Set " + ConfKeys.FILE_NAME
          + " to " + name + codec.getDefaultExtension() + ", or set "
          + ConfKeys.OBJECT_CONTENT_ENCODING);
    }
  }
}

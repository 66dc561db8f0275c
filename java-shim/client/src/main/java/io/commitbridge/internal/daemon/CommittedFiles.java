package io.commitbridge.internal.daemon;

import io.commitbridge.proto.v1.ListCommittedFilesResponse;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;

/** The result of ListCommittedFiles. */
public final class CommittedFiles {
  /** Has an entry for each directory that the daemon serves. */
  public final Map<Path, List<FileStatus>> files;
  /** The first message, which has the fields that do not describe files. */
  public final ListCommittedFilesResponse header;

  CommittedFiles(Map<Path, List<FileStatus>> files, ListCommittedFilesResponse header) {
    this.files = files;
    this.header = header;
  }
}

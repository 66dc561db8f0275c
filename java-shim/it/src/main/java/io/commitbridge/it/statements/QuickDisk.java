package io.commitbridge.it.statements;

import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;

/** The local disk without permissions, for which Hadoop would start a process per file. */
public final class QuickDisk extends LocalFileSystem {
  public QuickDisk() {
    super(new RawLocalFileSystem() {
      @Override
      public void setPermission(Path path, FsPermission permission) {}

      @Override
      public FileStatus getFileStatus(Path path) throws IOException {
        return plain(super.getFileStatus(path));
      }

      @Override
      public FileStatus[] listStatus(Path path) throws IOException {
        return Arrays.stream(super.listStatus(path)).map(QuickDisk::plain)
            .toArray(FileStatus[]::new);
      }
    });
  }

  private static FileStatus plain(FileStatus status) {
    return new FileStatus(status.getLen(), status.isDirectory(), 1, status.getBlockSize(),
        status.getModificationTime(), status.getPath());
  }
}

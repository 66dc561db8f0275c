package io.commitbridge.internal.upload;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.NoSuchElementException;
import java.util.Set;
import org.apache.hadoop.fs.ContentSummary;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.hadoop.fs.RemoteIterator;

/**
 * Shows the output directory of a running task, and its parents, as directories although the store
 * does not have them yet. FileOutputCommitter creates them in setupJob, and programs rely on that.
 * For example, {@code FileUtil.copy} would otherwise take the directory's name for that of the
 * copy. A stored directory would make Hadoop reject the retry of a killed job.
 *
 * <p>{@code exists} and {@code isDirectory} still give the store's answer. A task that creates the
 * directory if it is absent may go on to write there without this wrapper.
 */
@SuppressWarnings("deprecation") // The signatures are those of FileSystem.
abstract class OutputDirectoryFileSystem extends RoutingFileSystem {
  private interface Query<T> {
    T run() throws IOException;
  }

  /** Whether the path is the output directory of a running task, or one of its parents. */
  final boolean isShown(Path path) {
    Set<String> destinations = AttemptRegistry.destinations();
    if (destinations.isEmpty() || path == null || of(path) != fs) {
      return false;
    }
    String name = makeQualified(path).toString();
    String prefix = name.endsWith("/") ? name : name + "/";
    return destinations.stream().anyMatch(each -> (each + "/").startsWith(prefix));
  }

  private <T> T orIfShown(Path path, Query<T> stored, Query<T> shown) throws IOException {
    try {
      return stored.run();
    } catch (FileNotFoundException e) {
      if (isShown(path)) {
        return shown.run();
      }
      throw e;
    }
  }

  private FileStatus directory(Path path) {
    return new FileStatus(0, true, 1, 0, 0, makeQualified(path));
  }

  private static <T> RemoteIterator<T> noEntries() {
    return new RemoteIterator<T>() {
      @Override
      public boolean hasNext() {
        return false;
      }

      @Override
      public T next() {
        throw new NoSuchElementException();
      }
    };
  }

  @Override
  void beforeCreate(Path file) throws IOException {
    if (isShown(file)) {
      throw new FileAlreadyExistsException("Cannot create the file " + file + ", because it is the"
          + " job's output directory or a parent of it. Append a file name to the path");
    }
  }

  @Override
  public boolean createNewFile(Path path) throws IOException {
    return !isShown(path) && super.createNewFile(path);
  }

  @Override
  public Path resolvePath(Path path) throws IOException {
    return orIfShown(path, () -> super.resolvePath(path), () -> makeQualified(path));
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return orIfShown(path, () -> super.getFileStatus(path), () -> directory(path));
  }

  @Override
  public FileStatus getFileLinkStatus(Path path) throws IOException {
    return orIfShown(path, () -> super.getFileLinkStatus(path), () -> directory(path));
  }

  @Override
  public ContentSummary getContentSummary(Path path) throws IOException {
    return orIfShown(path, () -> super.getContentSummary(path),
        () -> new ContentSummary.Builder().directoryCount(1).build());
  }

  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    return orIfShown(path, () -> super.listStatus(path), () -> new FileStatus[0]);
  }

  @Override
  public FileStatus[] listStatus(Path path, PathFilter filter) throws IOException {
    return orIfShown(path, () -> super.listStatus(path, filter), () -> new FileStatus[0]);
  }

  @Override
  public RemoteIterator<FileStatus> listStatusIterator(Path path) throws IOException {
    return orIfShown(path, () -> super.listStatusIterator(path), () -> noEntries());
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listLocatedStatus(Path path) throws IOException {
    return orIfShown(path, () -> super.listLocatedStatus(path), () -> noEntries());
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listFiles(Path path, boolean recursive)
      throws IOException {
    return orIfShown(path, () -> super.listFiles(path, recursive), () -> noEntries());
  }

  @Override
  public FileStatus[] globStatus(Path path) throws IOException {
    return globStatus(path, any -> true);
  }

  /** FsShell resolves its arguments with this method. */
  @Override
  public FileStatus[] globStatus(Path path, PathFilter filter) throws IOException {
    FileStatus[] found = super.globStatus(path, filter);
    return found == null && isShown(path) && filter.accept(makeQualified(path))
        ? new FileStatus[] {directory(path)} : found;
  }
}

package io.commitbridge;

import io.commitbridge.internal.committer.QueryEngine;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.DetachedConf;
import io.commitbridge.internal.upload.AttemptWriter;
import io.commitbridge.internal.upload.DestinationRoot;
import io.commitbridge.internal.upload.WorkPath;
import io.commitbridge.internal.upload.WriteStatistics;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.util.EnumSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;

/**
 * What is below a task attempt's work path ({@code commitbridge://…}). A file that is created here
 * becomes an upload to its final key, which nobody sees before the job's commit; the committer of
 * the same attempt and JVM hands it to the daemon in commitTask.
 *
 * <p>It's for writing: files can be created, overwritten, deleted and looked at, not read, appended
 * to or renamed (UnsupportedOperationException). A file has the length that was written so far.
 * Directories can be created, listed and deleted, but an empty directory is not published.
 *
 * <p>Any path outside the work paths is passed to the destination's FileSystem, because that is
 * where the path would lead with Hadoop's own work path.
 */
public class BridgeFileSystem extends FileSystem {
  private static final String WRITE_ONLY =
      "Files under a Commitbridge work path are pending uploads, so they cannot be ";

  static {
    // This is the only class of the jar that is loaded in an application with a bare SparkContext.
    QueryEngine.INSTALLED.ifPresent(QueryEngine::watchWrites);
  }

  private URI uri;
  private Path workingDirectory;
  private AttemptWriter writer;
  private DestinationRoot destination;

  /** Makes it; Hadoop does, by reflection, and calls initialize. */
  public BridgeFileSystem() {}

  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    super.initialize(name, conf);
    setConf(DetachedConf.of(conf));
    WorkPath.requireOwnLoader(name.getAuthority());
    uri = URI.create(WorkPath.SCHEME + "://" + name.getAuthority());
    workingDirectory = WorkPath.top(name.getAuthority());
    destination = new DestinationRoot(name.getAuthority(), conf);
    writer = new AttemptWriter(conf);
  }

  @Override
  public String getScheme() {
    return WorkPath.SCHEME;
  }

  @Override
  public URI getUri() {
    return uri;
  }

  /** None: there are no delegation tokens, and the authority is no host that could be resolved. */
  @Override
  public String getCanonicalServiceName() {
    return null;
  }

  /**
   * Starts a file. Nothing is sent before a part of it is full, or it's closed.
   *
   * @param path below a work path
   * @param permission not used: the object gets the store's default
   * @param overwrite whether a file of the attempt at this path gives way
   * @param bufferSize not used
   * @param replication not used
   * @param blockSize not used
   * @param progress is told every few seconds while the stream waits; may be null
   * @return a stream whose close doesn't wait until all bytes are at the store: commitTask does, and
   *     fails where they aren't
   * @throws org.apache.hadoop.fs.FileAlreadyExistsException where a file or directory is there
   * @throws IOException where the attempt has ended, or the path is no work path
   */
  @Override
  public FSDataOutputStream create(Path path, FsPermission permission, boolean overwrite,
      int bufferSize, short replication, long blockSize, Progressable progress)
      throws IOException {
    Path absolute = absolute(path);
    Path outside = destination.locate(absolute);
    if (outside != null) {
      return destination.fileSystemToCreate(outside)
          .create(outside, permission, overwrite, bufferSize, replication, blockSize, progress);
    }
    statistics.incrementWriteOps(1);
    // The stream counts the bytes, on the task's own thread, where engines look for them.
    return new FSDataOutputStream(
        writer.create(absolute, overwrite, progress), WriteStatistics.of(absolute, statistics));
  }

  @Override
  public FSDataOutputStream createNonRecursive(Path path, FsPermission permission,
      EnumSet<CreateFlag> flags, int bufferSize, short replication, long blockSize,
      Progressable progress) throws IOException {
    // Every directory exists as soon as it's named.
    return create(path, permission, flags.contains(CreateFlag.OVERWRITE), bufferSize, replication,
        blockSize, progress);
  }

  @Override
  public boolean delete(Path path, boolean recursive) throws IOException {
    Path outside = outside(path);
    if (outside != null) {
      return destination.fileSystem().delete(outside, recursive);
    }
    statistics.incrementWriteOps(1);
    return writer.delete(absolute(path), recursive);
  }

  @Override
  public boolean mkdirs(Path path, FsPermission permission) throws IOException {
    Path outside = outside(path);
    if (outside != null) {
      return destination.fileSystem().mkdirs(outside, permission);
    }
    writer.mkdirs(absolute(path));
    return true;
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    Path outside = outside(path);
    if (outside != null) {
      return destination.fileSystem().getFileStatus(outside);
    }
    statistics.incrementReadOps(1);
    return writer.status(absolute(path));
  }

  @Override
  public FileStatus[] listStatus(Path path) throws FileNotFoundException, IOException {
    Path outside = outside(path);
    if (outside != null) {
      return destination.fileSystem().listStatus(outside);
    }
    statistics.incrementReadOps(1);
    return writer.list(absolute(path));
  }

  @Override
  public FSDataInputStream open(Path path, int bufferSize) {
    Path outside = outside(path);
    if (outside != null) {
      return Undeclared.call(() -> destination.fileSystem().open(outside, bufferSize));
    }
    throw new UnsupportedOperationException(WRITE_ONLY + "read: " + path);
  }

  @Override
  public FSDataOutputStream append(Path path, int bufferSize, Progressable progress) {
    Path outside = outside(path);
    if (outside != null) {
      return Undeclared.call(
          () -> destination.fileSystem().append(outside, bufferSize, progress));
    }
    throw new UnsupportedOperationException(WRITE_ONLY + "appended to: " + path);
  }

  @Override
  public boolean rename(Path source, Path target) {
    Path from = outside(source);
    Path to = outside(target);
    if (from != null && to != null) {
      return Undeclared.call(() -> destination.fileSystem().rename(from, to));
    }
    throw new UnsupportedOperationException(WRITE_ONLY + "renamed: " + source + " to " + target);
  }

  @Override
  public void setWorkingDirectory(Path path) {
    workingDirectory = absolute(path);
  }

  @Override
  public Path getWorkingDirectory() {
    return workingDirectory;
  }

  @Override
  protected void checkPath(Path path) {
    if (!destination.hasSchemeOf(path)) {
      super.checkPath(path);
    }
  }

  @Override
  public Path makeQualified(Path path) {
    return absolute(path);
  }

  private Path outside(Path path) {
    return destination.locate(absolute(path));
  }

  private Path absolute(Path path) {
    if (destination.hasSchemeOf(path)) {
      return path;
    }
    Path qualified = path.makeQualified(uri, workingDirectory);
    checkPath(qualified);
    return qualified;
  }
}

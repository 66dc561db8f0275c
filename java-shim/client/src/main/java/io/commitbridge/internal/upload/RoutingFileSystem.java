package io.commitbridge.internal.upload;

import java.io.IOException;
import java.util.Arrays;
import java.util.EnumSet;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FSDataOutputStreamBuilder;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FutureDataInputStreamBuilder;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.MultipartUploaderBuilder;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.hadoop.fs.PathHandle;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;

/**
 * Passes each operation to the FileSystem that handles its path. That includes operations such as
 * {@code listFiles}, whose inherited implementation would bypass the connector's faster one.
 */
@SuppressWarnings({"deprecation", "rawtypes"}) // The signatures are those of FileSystem.
abstract class RoutingFileSystem extends AttributeRoutingFileSystem {
  /** Called before an operation that needs its target, or the target's parent, to exist. */
  abstract void beforeWriteTo(Path target) throws IOException;

  /** Called before a file is created. */
  abstract void beforeCreate(Path file) throws IOException;

  @Override
  public Path makeQualified(Path path) {
    return of(path).makeQualified(at(path));
  }

  @Override
  public Path resolvePath(Path path) throws IOException {
    return of(path).resolvePath(at(path));
  }

  @Override
  public FSDataOutputStream create(Path path, FsPermission permission, boolean overwrite,
      int bufferSize, short replication, long blockSize, Progressable progress) throws IOException {
    beforeCreate(path);
    return of(path).create(at(path), permission, overwrite, bufferSize, replication, blockSize,
        progress);
  }

  @Override
  public FSDataOutputStream create(Path path, FsPermission permission, EnumSet<CreateFlag> flags,
      int bufferSize, short replication, long blockSize, Progressable progress,
      Options.ChecksumOpt checksum) throws IOException {
    beforeCreate(path);
    return of(path).create(at(path), permission, flags, bufferSize, replication, blockSize,
        progress, checksum);
  }

  @Override
  public FSDataOutputStream createNonRecursive(Path path, FsPermission permission,
      EnumSet<CreateFlag> flags, int bufferSize, short replication, long blockSize,
      Progressable progress) throws IOException {
    beforeCreate(path);
    beforeWriteTo(path);
    return of(path).createNonRecursive(at(path), permission, flags, bufferSize, replication,
        blockSize, progress);
  }

  @Override
  public boolean createNewFile(Path path) throws IOException {
    return of(path).createNewFile(at(path));
  }

  @Override
  public FSDataOutputStreamBuilder createFile(Path path) {
    return of(path).createFile(at(path));
  }

  @Override
  public MultipartUploaderBuilder createMultipartUploader(Path path) throws IOException {
    return of(path).createMultipartUploader(at(path));
  }

  @Override
  public FSDataOutputStream append(Path path, int bufferSize, Progressable progress)
      throws IOException {
    return of(path).append(at(path), bufferSize, progress);
  }

  @Override
  public FSDataOutputStreamBuilder appendFile(Path path) {
    return of(path).appendFile(at(path));
  }

  @Override
  public boolean truncate(Path path, long length) throws IOException {
    return of(path).truncate(at(path), length);
  }

  @Override
  public FSDataInputStream open(Path path) throws IOException {
    return of(path).open(at(path));
  }

  @Override
  public FSDataInputStream open(Path path, int bufferSize) throws IOException {
    return of(path).open(at(path), bufferSize);
  }

  @Override
  public FutureDataInputStreamBuilder openFile(Path path) throws IOException {
    return of(path).openFile(at(path));
  }

  @Override
  public void copyFromLocalFile(boolean delete, Path local, Path path) throws IOException {
    beforeWriteTo(path);
    of(path).copyFromLocalFile(delete, local, at(path));
  }

  @Override
  public void copyFromLocalFile(boolean delete, boolean overwrite, Path local, Path path)
      throws IOException {
    beforeWriteTo(path);
    of(path).copyFromLocalFile(delete, overwrite, local, at(path));
  }

  @Override
  public void copyFromLocalFile(boolean delete, boolean overwrite, Path[] local, Path path)
      throws IOException {
    beforeWriteTo(path);
    of(path).copyFromLocalFile(delete, overwrite, local, at(path));
  }

  @Override
  public void copyToLocalFile(boolean delete, Path path, Path local) throws IOException {
    of(path).copyToLocalFile(delete, at(path), local);
  }

  @Override
  public void copyToLocalFile(boolean delete, Path path, Path local, boolean raw)
      throws IOException {
    of(path).copyToLocalFile(delete, at(path), local, raw);
  }

  @Override
  public Path startLocalOutput(Path path, Path local) throws IOException {
    return of(path).startLocalOutput(at(path), local);
  }

  @Override
  public void completeLocalOutput(Path path, Path local) throws IOException {
    of(path).completeLocalOutput(at(path), local);
  }

  @Override
  public boolean mkdirs(Path path) throws IOException {
    return of(path).mkdirs(at(path));
  }

  @Override
  public boolean mkdirs(Path path, FsPermission permission) throws IOException {
    return of(path).mkdirs(at(path), permission);
  }

  @Override
  public boolean delete(Path path, boolean recursive) throws IOException {
    return of(path).delete(at(path), recursive);
  }

  @Override
  public boolean deleteOnExit(Path path) throws IOException {
    return of(path).deleteOnExit(at(path));
  }

  @Override
  public boolean cancelDeleteOnExit(Path path) {
    return of(path).cancelDeleteOnExit(at(path));
  }

  @Override
  public boolean exists(Path path) throws IOException {
    return of(path).exists(at(path));
  }

  @Override
  public boolean isDirectory(Path path) throws IOException {
    return of(path).isDirectory(at(path));
  }

  @Override
  public boolean isFile(Path path) throws IOException {
    return of(path).isFile(at(path));
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return of(path).getFileStatus(at(path));
  }

  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    return of(path).listStatus(at(path));
  }

  @Override
  public FileStatus[] listStatus(Path path, PathFilter filter) throws IOException {
    return of(path).listStatus(at(path), filter);
  }

  @Override
  public RemoteIterator<FileStatus> listStatusIterator(Path path) throws IOException {
    return of(path).listStatusIterator(at(path));
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listLocatedStatus(Path path) throws IOException {
    return of(path).listLocatedStatus(at(path));
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listFiles(Path path, boolean recursive)
      throws IOException {
    return of(path).listFiles(at(path), recursive);
  }

  @Override
  public FileStatus[] globStatus(Path path) throws IOException {
    return of(path).globStatus(at(path));
  }

  @Override
  public FileStatus[] globStatus(Path path, PathFilter filter) throws IOException {
    return of(path).globStatus(at(path), filter);
  }

  @Override
  public void createSymlink(Path target, Path path, boolean createParent) throws IOException {
    of(path).createSymlink(target, at(path), createParent);
  }

  @Override
  public FileStatus getFileLinkStatus(Path path) throws IOException {
    return of(path).getFileLinkStatus(at(path));
  }

  @Override
  public Path getLinkTarget(Path path) throws IOException {
    return of(path).getLinkTarget(at(path));
  }

  @Override
  protected PathHandle createPathHandle(FileStatus file, Options.HandleOpt... options) {
    return of(file.getPath()).getPathHandle(file, options);
  }

  @Override
  public void concat(Path target, Path[] sources) throws IOException {
    ofAny(target, sources).concat(at(target), sources);
  }

  @Override
  public boolean rename(Path from, Path to) throws IOException {
    if (of(from) == fs) {
      beforeWriteTo(to);
    }
    return ofAny(from, to).rename(at(from), at(to));
  }

  /** Programs reach this through {@code FileUtil.rename}. */
  @Override
  protected void rename(Path from, Path to, Options.Rename... options) throws IOException {
    if (ofAny(from, to) == fs) {
      beforeWriteTo(to);
      super.rename(from, to, options);
    } else {
      // The work path's FileSystem refuses every rename.
      rename(from, to);
    }
  }

  /** The wrapped FileSystem gets an operation only if it handles all of its paths. */
  private FileSystem ofAny(Path path, Path... others) {
    return Arrays.stream(others).map(this::of).filter(it -> it != fs).findAny().orElse(of(path));
  }
}

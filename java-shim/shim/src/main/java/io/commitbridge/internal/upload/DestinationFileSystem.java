package io.commitbridge.internal.upload;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.EnumSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FSDataOutputStreamBuilder;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;

/**
 * The destination's FileSystem, which takes files below a work path too. Programs put side files below
 * {@code getWorkOutputPath} by the FileSystem that the engine hands them, or that of the output path:
 * with Hadoop's own committers it's the same one.
 */
public final class DestinationFileSystem extends FilterFileSystem {
  /** Before the keys that this class took the place of. */
  private static final String BEFORE = "fs.commitbridge.before.";

  /** Of the task. The other FileSystem's doesn't know that of work paths. */
  private Configuration task;
  /** Whether the other one is in Hadoop's cache, for the whole JVM. */
  private boolean isShared;

  /** Hadoop makes it, by reflection. */
  public DestinationFileSystem() {}

  /**
   * Puts it in the place of the scheme's FileSystem.
   *
   * @param conf of one task, whose code gets its FileSystems by it
   */
  public static void install(String scheme, Configuration conf) {
    if ("file".equals(scheme)) {
      return; // Hadoop casts that one to LocalFileSystem, for the task's own spills.
    }
    String type = typeKey(scheme);
    if (!DestinationFileSystem.class.getName().equals(conf.get(type))) {
      move(conf, type, BEFORE + type);
      move(conf, uncachedKey(scheme), BEFORE + uncachedKey(scheme));
      conf.set(type, DestinationFileSystem.class.getName());
      // The cache is the JVM's, and asks no configuration for the class.
      conf.setBoolean(uncachedKey(scheme), true);
    }
  }

  /** Returns the class name of the scheme's own FileSystem, or null if the scheme has none. */
  public static String connector(String scheme, Configuration conf) {
    String name = conf.getTrimmed(typeKey(scheme));
    if (DestinationFileSystem.class.getName().equals(name)) {
      name = conf.getTrimmed(BEFORE + typeKey(scheme));
    }
    try {
      return name != null ? name : getFileSystemClass(scheme, null).getName();
    } catch (IOException e) {
      return null;
    }
  }

  private static String typeKey(String scheme) {
    return "fs." + scheme + ".impl";
  }

  private static String uncachedKey(String scheme) {
    return typeKey(scheme) + ".disable.cache";
  }

  private static void move(Configuration conf, String from, String to) {
    String value = conf.getRaw(from);
    conf.unset(from);
    if (value != null) {
      conf.set(to, value);
    }
  }

  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    Configuration before = new Configuration(conf);
    for (String key : new String[] {typeKey(name.getScheme()), uncachedKey(name.getScheme())}) {
      before.unset(key);
      move(before, BEFORE + key, key);
    }
    isShared = !before.getBoolean(uncachedKey(name.getScheme()), false);
    fs = FileSystem.get(name, before);
    task = conf;
    statistics = getStatistics(name.getScheme(), fs.getClass());
  }

  private FileSystem of(Path path) throws IOException {
    return isWork(path) ? path.getFileSystem(task) : fs;
  }

  private static boolean isWork(Path path) {
    return WorkPath.SCHEME.equals(path.toUri().getScheme());
  }

  @Override
  public Path makeQualified(Path path) {
    return isWork(path) ? path : fs.makeQualified(path);
  }

  @Override
  protected void checkPath(Path path) {
    if (!isWork(path)) {
      super.checkPath(path);
    }
  }

  @Override
  public Path resolvePath(Path path) throws IOException {
    return of(path).resolvePath(path);
  }

  @Override
  public FSDataOutputStream create(Path path, FsPermission permission, boolean overwrite,
      int bufferSize, short replication, long blockSize, Progressable progress)
      throws IOException {
    return of(path)
        .create(path, permission, overwrite, bufferSize, replication, blockSize, progress);
  }

  @Override
  public FSDataOutputStream createNonRecursive(Path path, FsPermission permission,
      EnumSet<CreateFlag> flags, int bufferSize, short replication, long blockSize,
      Progressable progress) throws IOException {
    return of(path).createNonRecursive(
        path, permission, flags, bufferSize, replication, blockSize, progress);
  }

  @Override
  @SuppressWarnings("rawtypes") // as in FileSystem
  public FSDataOutputStreamBuilder createFile(Path path) {
    try {
      return of(path).createFile(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void copyFromLocalFile(boolean delete, Path from, Path to) throws IOException {
    of(to).copyFromLocalFile(delete, from, to);
  }

  @Override
  public void copyFromLocalFile(boolean delete, boolean overwrite, Path from, Path to)
      throws IOException {
    of(to).copyFromLocalFile(delete, overwrite, from, to);
  }

  @Override
  public void copyFromLocalFile(boolean delete, boolean overwrite, Path[] from, Path to)
      throws IOException {
    of(to).copyFromLocalFile(delete, overwrite, from, to);
  }

  @Override
  public boolean mkdirs(Path path) throws IOException {
    return of(path).mkdirs(path);
  }

  @Override
  public boolean mkdirs(Path path, FsPermission permission) throws IOException {
    return of(path).mkdirs(path, permission);
  }

  @Override
  public boolean delete(Path path, boolean recursive) throws IOException {
    return of(path).delete(path, recursive);
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return of(path).getFileStatus(path);
  }

  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    return of(path).listStatus(path);
  }

  @Override
  public RemoteIterator<FileStatus> listStatusIterator(Path path) throws IOException {
    return of(path).listStatusIterator(path);
  }

  @Override
  public RemoteIterator<LocatedFileStatus> listLocatedStatus(Path path)
      throws FileNotFoundException, IOException {
    return of(path).listLocatedStatus(path);
  }

  @Override
  public boolean hasPathCapability(Path path, String capability) throws IOException {
    return of(path).hasPathCapability(path, capability);
  }

  @Override
  public FSDataInputStream open(Path path, int bufferSize) throws IOException {
    return of(path).open(path, bufferSize);
  }

  @Override
  public FSDataOutputStream append(Path path, int bufferSize, Progressable progress)
      throws IOException {
    return of(path).append(path, bufferSize, progress);
  }

  @Override
  public boolean rename(Path from, Path to) throws IOException {
    return of(isWork(to) ? to : from).rename(from, to);
  }

  @Override
  public boolean deleteOnExit(Path path) throws IOException {
    return of(path).deleteOnExit(path);
  }

  @Override
  public void close() throws IOException {
    if (fs != null && !isShared) {
      fs.close();
    }
  }
}

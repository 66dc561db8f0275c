package io.commitbridge.internal.upload;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Mounts;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.settings.Values;
import java.io.IOException;
import java.net.URI;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.StorageStatistics;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.security.Credentials;
import org.apache.hadoop.security.token.DelegationTokenIssuer;
import org.apache.hadoop.security.token.Token;

/**
 * The destination's FileSystem, which takes files below a work path too. Programs put side files below
 * {@code getWorkOutputPath} by the FileSystem that the engine hands them, or that of the output path:
 * with Hadoop's own committers it's the same one.
 */
public final class DestinationFileSystem extends OutputDirectoryFileSystem {
  /** Before the keys that this class took the place of. */
  private static final String BEFORE = Mounts.WRAPPED;

  /** Of the task. The other FileSystem's doesn't know that of work paths. */
  private Configuration task;
  /** Whether the other one is in Hadoop's cache, for the whole JVM. */
  private boolean isShared;
  /** The working directory if it is in a work path, or null. */
  private volatile Path workingDirectory;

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
    if (Values.oneOf(conf, ConfKeys.WRAP_FILE_SYSTEM, "true", "true", "false").equals("false")) {
      return;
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
    boolean isNew = FileSystemCache.isInNewInstance();
    isShared = !isNew && !conf.getBoolean(BEFORE + uncachedKey(name.getScheme()), false);
    // A task may ask for its FileSystem once per record, and a copy of its configuration is slow.
    fs = isShared ? FileSystemCache.find(name) : null;
    if (fs == null) {
      Configuration before = new Configuration(conf);
      for (String key : new String[] {typeKey(name.getScheme()), uncachedKey(name.getScheme())}) {
        before.unset(key);
        move(before, BEFORE + key, key);
      }
      fs = isNew ? FileSystem.newInstance(name, before) : FileSystem.get(name, before);
    }
    task = conf;
    statistics = getStatistics(name.getScheme(), fs.getClass());
  }

  @Override
  FileSystem of(Path path) {
    Path routed = at(path);
    return isWork(routed) ? Undeclared.call(() -> routed.getFileSystem(task)) : fs;
  }

  /** Also recognizes a work path that has lost its scheme, or has been given the destination's. */
  @Override
  Path at(Path path) {
    if (path == null || isWork(path)) {
      return path;
    }
    if (!path.isAbsolute() && workingDirectory != null) {
      return new Path(workingDirectory, path);
    }
    String key = path.toUri().getPath();
    WorkPath.Location location;
    try {
      location = WorkPath.isReserved(key) ? WorkPath.parse(path) : null;
    } catch (IOException e) {
      return path; // It only starts like a work path.
    }
    return location == null ? path : new Path(
        WorkPath.SCHEME, WorkPath.authority(new Settings(task), location.work.destination), key);
  }

  /**
   * FileOutputCommitter creates the output directory in setupJob, and programs rely on that. This
   * class does it only now, because the directory would make Hadoop reject the retry of a failed job.
   */
  @Override
  void beforeWriteTo(Path target) throws IOException {
    if (isShown(target)) {
      fs.mkdirs(target);
      return;
    }
    String configured = task.get(FileOutputFormat.OUTDIR);
    if (configured == null || of(target) != fs) {
      return;
    }
    Path output = Destination.qualify(new Path(configured), task);
    Path qualified = fs.makeQualified(target);
    if (output.equals(qualified) || output.equals(qualified.getParent())) {
      fs.mkdirs(output);
    }
  }

  private static boolean isWork(Path path) {
    return path != null && WorkPath.SCHEME.equals(path.toUri().getScheme());
  }

  @Override
  protected void checkPath(Path path) {
    if (!isWork(path)) {
      super.checkPath(path);
    }
  }

  @Override
  public void setWorkingDirectory(Path path) {
    Path routed = at(path);
    workingDirectory = isWork(routed) ? routed : null;
    if (workingDirectory == null) {
      fs.setWorkingDirectory(path);
    }
  }

  @Override
  public Path getWorkingDirectory() {
    return workingDirectory != null ? workingDirectory : fs.getWorkingDirectory();
  }

  /** Overrides a method of Hadoop 3.4 and later, which the jar is not compiled against. */
  public Path getEnclosingRoot(Path path) throws IOException {
    try {
      return (Path) FileSystem.class.getMethod("getEnclosingRoot", Path.class)
          .invoke(of(path), at(path));
    } catch (ReflectiveOperationException e) {
      throw new IOException("Cannot find the enclosing root of " + path, e);
    }
  }

  @Override
  public String getScheme() {
    return fs.getScheme();
  }

  @Override
  public String getCanonicalServiceName() {
    return fs.getCanonicalServiceName();
  }

  @Override
  public Token<?> getDelegationToken(String renewer) throws IOException {
    return fs.getDelegationToken(renewer);
  }

  @Override
  public Token<?>[] addDelegationTokens(String renewer, Credentials credentials)
      throws IOException {
    return fs.addDelegationTokens(renewer, credentials);
  }

  @Override
  public DelegationTokenIssuer[] getAdditionalTokenIssuers() throws IOException {
    return fs.getAdditionalTokenIssuers();
  }

  @Override
  public StorageStatistics getStorageStatistics() {
    return fs.getStorageStatistics();
  }

  @Override
  public void close() throws IOException {
    if (fs != null && !isShared) {
      fs.close();
    }
  }
}

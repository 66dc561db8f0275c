package io.commitbridge.internal.engine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.FsConstants;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.viewfs.ViewFileSystem;
import org.apache.hadoop.fs.viewfs.ViewFileSystem.MountPoint;
import org.apache.hadoop.fs.viewfs.ViewFileSystemOverloadScheme;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects paths that Hadoop's ViewFileSystemOverloadScheme maps to another place. The daemon takes
 * a URI literally, so it would write and delete where the application does not read.
 */
public final class Mounts {
  /** The prefix under which a task keeps the keys of a FileSystem that the jar has wrapped. */
  public static final String WRAPPED = "fs.commitbridge.before.";
  private static final Logger LOG = LoggerFactory.getLogger(Mounts.class);
  private static final AtomicReference<Path> LAST_WARNED = new AtomicReference<>();

  private Mounts() {}

  /** Whether a mount table redirects the path or anything below it. Warns if it does. */
  static boolean redirect(Path path, Configuration conf) {
    String key = "fs." + path.toUri().getScheme() + ".impl";
    String name = conf.getTrimmed(WRAPPED + key, conf.getTrimmed(key));
    // No other FileSystem is created here, because an executor may be unable to.
    if (name == null || !isView(name, conf)) {
      return false;
    }
    try {
      FileSystem fs = path.getFileSystem(conf);
      while (fs instanceof FilterFileSystem) {
        fs = ((FilterFileSystem) fs).getRawFileSystem();
      }
      return fs instanceof ViewFileSystemOverloadScheme
          && redirect((ViewFileSystemOverloadScheme) fs, path, conf);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot resolve " + path + " in its mount table. Check the"
          + " keys fs.viewfs.mounttable.*", e);
    }
  }

  private static boolean redirect(ViewFileSystemOverloadScheme view, Path path, Configuration conf)
      throws IOException {
    Path root = new Path(path, "/");
    for (MountPoint mount : view.getMountPoints()) {
      Path source = new Path(root, mount.getMountedOnPath());
      if ((contains(path, source) || contains(source, path)) && isMoved(view, source, conf)) {
        return warn(source);
      }
    }
    // A fallback link and a link with a pattern are not among the mount points.
    return isMoved(view, path, conf) && warn(root);
  }

  /** Returns the target of the mount that holds a path, or null if no mount table applies. */
  static Path targetOf(Path path, Configuration conf) {
    String scheme = path.toUri().getScheme();
    String name = conf.getTrimmed("fs." + scheme + ".impl");
    if (!scheme.equals(FsConstants.VIEWFS_SCHEME) && (name == null || !isView(name, conf))) {
      return null;
    }
    try {
      FileSystem fs = path.getFileSystem(conf);
      if (!(fs instanceof ViewFileSystem)) {
        return null;
      }
      for (MountPoint mount : ((ViewFileSystem) fs).getMountPoints()) {
        if (contains(new Path(new Path(path, "/"), mount.getMountedOnPath()), path)) {
          return new Path(mount.getTargetFileSystemURIs()[0]);
        }
      }
      // Other links can only be resolved through a directory that exists.
      Path existing = path;
      while (!existing.isRoot() && !fs.exists(existing)) {
        existing = existing.getParent();
      }
      return existing.isRoot() ? fallback(path, conf) : fs.resolvePath(existing);
    } catch (IOException e) {
      LOG.debug("Could not resolve {} in its mount table: {}", path, e.toString());
      return null;
    }
  }

  private static Path fallback(Path path, Configuration conf) {
    String table = path.toUri().getHost();
    String target = conf.getTrimmed(
        "fs.viewfs.mounttable." + (table == null ? "default" : table) + ".linkFallback", "");
    return target.isEmpty() ? null : new Path(target);
  }

  static void warn(Path target, Path path) {
    if (!target.equals(LAST_WARNED.getAndSet(target))) {
      LOG.warn("The write to {} bypasses Commitbridge, because a mount table redirects it to {}. To"
          + " use Commitbridge, name the mount's target instead", path, target);
    }
  }

  private static boolean isView(String name, Configuration conf) {
    try {
      return ViewFileSystemOverloadScheme.class.isAssignableFrom(
          Class.forName(name, false, conf.getClassLoader()));
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }

  private static boolean isMoved(ViewFileSystemOverloadScheme view, Path path, Configuration conf)
      throws IOException {
    URI store = view.getMountPathInfo(path, conf).getTargetFs().getUri();
    String key = view.getMountPathInfo(path, conf).getPathOnTarget().toUri().getPath();
    return !new Path(store.getScheme(), store.getAuthority(), key).equals(path);
  }

  private static boolean contains(Path directory, Path path) {
    return path != null && (path.equals(directory) || contains(directory, path.getParent()));
  }

  private static boolean warn(Path source) {
    if (!source.equals(LAST_WARNED.getAndSet(source))) {
      LOG.warn("Commitbridge does not handle the paths that a mount table redirects at {}. Their"
          + " writes use Spark's or Hadoop's own committer, and their reads are not consistent. To"
          + " use Commitbridge, name the mount's target instead", source);
    }
    return true;
  }
}

package io.commitbridge.internal.upload;

import java.io.IOException;
import java.net.URI;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The root of the bucket or disk that holds a work path's destination. Hadoop's own work path is on
 * the destination's FileSystem, so {@code new Path(workPath, "/a/b")} names {@code /a/b} there.
 * Such a path keeps only the work path's authority, which therefore includes the root's number.
 */
public final class DestinationRoot {
  private static final Logger LOG = LoggerFactory.getLogger(DestinationRoot.class);
  /** A work path is valid in only one JVM, so an index into this list identifies a root. */
  private static final CopyOnWriteArrayList<String> ROOTS = new CopyOnWriteArrayList<>();

  private final URI root;
  private final Configuration conf;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Finds the root for an authority that {@link WorkPath#authority} has made. */
  public DestinationRoot(String authority, Configuration conf) {
    root = new Path(ROOTS.get(Integer.parseInt(authority.split("-")[1]))).toUri();
    this.conf = conf;
  }

  /** Returns the number of a destination's root. */
  static int numberOf(String destination) {
    int start = destination.indexOf(':') + 1;
    int end = destination.indexOf('/', destination.startsWith("//", start) ? start + 2 : start);
    String root = (end < 0 ? destination : destination.substring(0, end)) + "/";
    ROOTS.addIfAbsent(root);
    return ROOTS.indexOf(root);
  }

  /** Returns whether the path has the scheme of the destination. */
  public boolean hasSchemeOf(Path path) {
    return root.getScheme().equals(path.toUri().getScheme());
  }

  /** Returns the path on the destination's FileSystem, or null if the path is in a work path. */
  public Path locate(Path qualified) {
    if (hasSchemeOf(qualified)) {
      return qualified;
    }
    String path = qualified.toUri().getPath();
    return WorkPath.isReserved(path) ? null : new Path(root.getScheme(), root.getAuthority(), path);
  }

  /** Returns the destination's FileSystem. */
  public FileSystem fileSystem() throws IOException {
    return FileSystem.get(root, conf);
  }

  /** Returns the destination's FileSystem for a file that bypasses the commit, and warns once. */
  public FileSystem fileSystemToCreate(Path file) throws IOException {
    if (!warned.getAndSet(true)) {
      LOG.warn("{} is written directly, because it is not below the task's work path. As with"
          + " Hadoop's committers, the file is visible at once and stays if the job fails. Use a"
          + " relative path to commit a file with the job.", file);
    }
    return fileSystem();
  }
}

package io.commitbridge.internal.upload;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.io.IOUtils;

/**
 * A local file for the bytes of a part that do not fit into memory. The file is unlinked as soon as
 * it is open, so the operating system frees its space even if the JVM is killed. Not thread-safe.
 */
final class SpillFile {
  /** The largest part of an ordinary file with the daemon's default settings. */
  private static final long WANTED_FREE_BYTES = 64 * 1024 * 1024;

  private final File path;
  /** Not a FileChannel, which closes itself if a thread that uses it is interrupted. */
  private final RandomAccessFile file;
  private final boolean unlinked;

  SpillFile(File path, RandomAccessFile file) {
    this.path = path;
    this.file = file;
    unlinked = path.delete();
  }

  /** Creates a file that only this user can read, in any of the directories that works. */
  static SpillFile create(List<File> directories) throws IOException {
    IOException failure = null;
    for (File directory : inOrderOfPreference(directories)) {
      File path = null;
      try {
        path = Files.createTempFile(directory.toPath(), "commitbridge-", ".part").toFile();
        return new SpillFile(path, new RandomAccessFile(path, "rw"));
      } catch (IOException e) {
        failure = e;
        if (path != null) {
          path.delete();
        }
      }
    }
    throw failed("create", directories.toString(), failure);
  }

  /** Spreads the load over the disks, and leaves those that are almost full for last. */
  private static List<File> inOrderOfPreference(List<File> directories) {
    List<File> shuffled = new ArrayList<>(directories);
    Collections.shuffle(shuffled);
    List<File> ordered = new ArrayList<>();
    for (File directory : shuffled) {
      directory.mkdirs();
      ordered.add(directory.getUsableSpace() < WANTED_FREE_BYTES ? ordered.size() : 0, directory);
    }
    return ordered;
  }

  /** Must not be called after {@link #read}, which moves the file's position. */
  void append(byte[] bytes) throws IOException {
    try {
      file.write(bytes);
    } catch (IOException e) {
      throw failed("write", path.getParent(), e);
    }
  }

  void read(long position, byte[] bytes, int count) throws IOException {
    try {
      file.seek(position);
      file.readFully(bytes, 0, count);
    } catch (IOException e) {
      throw failed("read", path.getParent(), e);
    }
  }

  void delete() {
    IOUtils.closeStream(file);
    // Windows cannot delete a file that is open.
    if (!unlinked) {
      path.delete();
    }
  }

  private static IOException failed(String action, String directory, IOException cause) {
    return new CommitbridgeException(CommitbridgeException.UPLOAD_FAILED,
        "Cannot " + action + " a local buffer file in " + directory + " (" + cause + "). Parts are"
        + " buffered there when the memory for uploads is used up. Free space on that disk, set "
        + ConfKeys.UPLOAD_LOCAL_DIRS + " to another directory, raise " + ConfKeys.UPLOAD_MEMORY
        + ", or keep fewer files open at once", cause);
  }
}

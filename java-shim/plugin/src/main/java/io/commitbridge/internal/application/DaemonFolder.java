package io.commitbridge.internal.application;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Arrays;
import java.util.UUID;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.io.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The private folder with the program and the secrets of one daemon. The driver holds a lock on a
 * file in the folder. The kernel releases that lock however the driver dies, so a later application
 * can tell the folder of a dead driver, even if the two are in different containers.
 */
final class DaemonFolder {
  private static final Logger LOG = LoggerFactory.getLogger(DaemonFolder.class);
  private static final String PREFIX = "commitbridge-driver-";
  private static final String LOCK = "driver.lock";
  private static final String JVM_ID = "commitbridge.internal.jvm-id";

  private final Path path;
  private final UserPrincipal owner;
  private FileChannel lock;
  private boolean isDeleted;

  private DaemonFolder(Path path) throws IOException {
    this.path = path;
    owner = Files.getOwner(path);
  }

  /** Creates a folder, and deletes those that this user's dead drivers have left beside it. */
  static DaemonFolder createIn(Path parent) throws IOException {
    DaemonFolder folder = new DaemonFolder(Files.createTempDirectory(parent, prefixOfJvm()));
    folder.deleteDeadSiblings();
    folder.lock();
    return folder;
  }

  /** The ID is a system property, because a JVM may load this class more than once. */
  private static String prefixOfJvm() {
    System.getProperties().putIfAbsent(JVM_ID, UUID.randomUUID().toString());
    return PREFIX + System.getProperty(JVM_ID) + "-";
  }

  Path path() {
    return path;
  }

  synchronized boolean isDeleted() {
    return isDeleted;
  }

  /**
   * Replaces a file atomically, unless it has this text. If a cleaner of temporary files has
   * deleted the folder, it is created again. After {@link #delete}, nothing is written.
   */
  synchronized Path write(String name, String text) throws IOException {
    Path file = path.resolve(name);
    if (isDeleted) {
      return file;
    }
    restore();
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (!Files.exists(file) || !Arrays.equals(bytes, Files.readAllBytes(file))) {
      // Only its owner can read a temporary file.
      Path next = Files.write(Files.createTempFile(path, null, null), bytes);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }
    return file;
  }

  synchronized void delete() {
    isDeleted = true;
    if (isOwnFolder(path)) {
      FileUtil.fullyDelete(path.toFile());
    }
    IOUtils.closeStream(lock);
  }

  private void restore() throws IOException {
    if (!isOwnFolder(path)) {
      // This fails if another user has taken the name, whose folder must not get the secrets.
      Files.createDirectory(path,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    if (lock != null && !Files.exists(path.resolve(LOCK))) {
      lock();
    }
  }

  /** The file gets its name last, or another application could find it before it is locked. */
  private void lock() {
    Path file = path.resolve(LOCK + ".new");
    IOUtils.closeStream(lock);
    try {
      lock = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (lock.tryLock() != null) {
        Files.move(file, path.resolve(LOCK), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      LOG.debug("Cannot lock {}, so no later application will delete it", path, e);
    }
  }

  private void deleteDeadSiblings() {
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(path.getParent(), PREFIX + "*")) {
      for (Path folder : folders) {
        // If a process closes a file that it has locked through another channel, it loses the lock.
        if (!folder.getFileName().toString().startsWith(prefixOfJvm()) && isOwnFolder(folder)) {
          deleteIfDead(folder);
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      LOG.debug("Cannot look for the folders of dead drivers in {}", path.getParent(), e);
    }
  }

  private static void deleteIfDead(Path folder) {
    try (FileChannel file = FileChannel.open(folder.resolve(LOCK), StandardOpenOption.WRITE)) {
      if (file.tryLock() != null && FileUtil.fullyDelete(folder.toFile())) {
        LOG.info("Deleted {}, which a dead driver has left", folder);
      }
    } catch (IOException e) {
      LOG.debug("Keeping {}, because its driver may be alive", folder, e);
    }
  }

  private boolean isOwnFolder(Path folder) {
    try {
      return Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
          && Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS).equals(owner);
    } catch (IOException e) {
      return false;
    }
  }
}

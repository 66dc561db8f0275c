package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.DataFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/** Spark follows a link on a disk, but the daemon takes it for a file, which would seem changed. */
final class SymbolicLinks extends SimpleFileVisitor<Path> {
  private SymbolicLinks() {}

  /** Throws if a local directory has a link at any depth. Hidden names are no data. */
  static void refuseIn(String directory) throws IOException {
    Files.walkFileTree(Paths.get(directory), new SymbolicLinks());
  }

  @Override
  public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
    if (attributes.isSymbolicLink() && !DataFiles.isHidden(file.getFileName().toString())) {
      throw new UnsupportedOperationException(file + " is a symbolic link");
    }
    return FileVisitResult.CONTINUE;
  }

  @Override
  public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
    return String.valueOf(directory.getFileName()).startsWith(".")
        ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
  }

  /** A new partition has no directory yet, and another job may delete files during the search. */
  @Override
  public FileVisitResult visitFileFailed(Path file, IOException error) {
    return FileVisitResult.CONTINUE;
  }
}

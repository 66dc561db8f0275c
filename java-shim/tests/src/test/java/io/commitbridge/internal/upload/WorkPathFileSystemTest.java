package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.ConfKeys;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collections;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The work path's FileSystem, compared with what Hadoop's own work path offers. */
class WorkPathFileSystemTest extends Fixture {
  private static final String[] NAMES = {"a", "a b", "a0", "p=%3A"};

  @TempDir
  File folder;

  @Test
  void randomOperationsGiveTheSameResultsAsOnALocalDirectory() throws Exception {
    Path local = new Path(folder.toURI());
    FileSystem disk = FileSystem.getLocal(conf).getRaw();
    daemon.maxInlineBytes = 1024;
    BridgeOutputCommitter committer = committer(task(0, 0));
    committer.setupTask(task(0, 0));
    Path work = committer.getWorkPath();
    Random random = new Random(1);
    try {
      for (int step = 0; step < 600; step++) {
        String relative = NAMES[random.nextInt(NAMES.length)];
        for (int depth = random.nextInt(3); depth > 0; depth--) {
          relative += "/" + NAMES[random.nextInt(2)];
        }
        int operation = random.nextInt(8);
        assertEquals(apply(operation, disk, new Path(local, relative)),
            apply(operation, fileSystem(work), new Path(work, relative)),
            "step " + step + ", operation " + operation + " on " + relative);
        assertEquals(describe(disk.globStatus(new Path(local, "*"))),
            describe(fileSystem(work).globStatus(new Path(work, "*"))));
      }
    } finally {
      committer.abortTask(task(0, 0));
    }
  }

  private static Object apply(int operation, FileSystem fs, Path path) {
    try {
      switch (operation) {
        case 0:
        case 1:
          try (OutputStream out = fs.create(path, operation == 0)) {
            out.write(bytes(operation + 1));
          }
          return true;
        case 2:
        case 3:
          return fs.mkdirs(path);
        case 4:
          return fs.delete(path, false);
        case 5:
          return fs.delete(path, true);
        case 6:
          return describe(fs.getFileStatus(path));
        default:
          return describe(fs.listStatus(path));
      }
    } catch (IOException e) {
      return operation > 5 && e instanceof FileNotFoundException ? "not found" : "refused";
    }
  }

  private static Object describe(FileStatus... statuses) {
    return Arrays.stream(statuses)
        .map(each -> each.getPath().getName() + (each.isFile() ? " " + each.getLen() : "/"))
        .sorted().collect(Collectors.toList());
  }

  @Test
  void pathsOutsideTheWorkPathLeadToTheDestinationsFileSystem() throws Exception {
    LocalStoreFileSystem.folder = folder;
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    Path work = committer(task(0, 0)).getWorkPath();
    FileSystem fs = fileSystem(work);
    // This path has as many segments as a work path, and a number in the same position.
    Path file = write(work, "/x/1/y/z/file", bytes(10));
    assertArrayEquals(bytes(10), Files.readAllBytes(new File(folder, "x/1/y/z/file").toPath()));
    assertEquals(Collections.emptyList(), daemon.openedUris());

    Path listed = fs.listStatus(file.getParent())[0].getPath();
    assertEquals(new Path("s3a://bucket/x/1/y/z/file"), listed);
    try (InputStream in = fs.open(listed)) {
      assertEquals(bytes(1)[0], in.read());
    }
    assertTrue(fs.mkdirs(new Path("/moved")));
    assertTrue(fs.rename(file, new Path("/moved/file")));
    assertEquals(10, fs.getFileStatus(new Path("/moved/file")).getLen());
    assertTrue(fs.delete(new Path("/moved"), true));
    assertFalse(new File(folder, "moved").exists());
    assertThrows(FileNotFoundException.class, () -> fs.open(file));
    assertThrows(IOException.class, () -> fs.create(new Path(work, "../../x")));
  }

  @Test
  void absolutePathLeadsToTheBucketOrDiskOfItsOwnJob() throws Exception {
    conf.set(ConfKeys.SCHEMES, "s3a,file");
    Path onDisk =
        new BridgeOutputCommitter(new Path(folder.toURI() + "/out"), task(0, 0)).getWorkPath();
    Path otherBucket = new BridgeOutputCommitter(new Path("s3a://other"), task(0, 0)).getWorkPath();
    assertNotEquals(new Path(committer(task(0, 0)).getWorkPath(), "/x"),
        new Path(otherBucket, "/x"));
    write(onDisk, folder + "/x", bytes(10));
    assertArrayEquals(bytes(10), Files.readAllBytes(new File(folder, "x").toPath()));
  }
}

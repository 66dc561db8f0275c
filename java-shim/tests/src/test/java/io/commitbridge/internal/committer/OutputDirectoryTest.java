package io.commitbridge.internal.committer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.testing.Fixture;
import io.commitbridge.testing.LocalStoreFileSystem;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a task sees of an output directory that the store does not have yet. */
class OutputDirectoryTest extends Fixture {
  private final Path output = new Path("s3a://bucket/" + uuid + "/out");
  @TempDir
  File folder;
  private TaskAttemptContext task;
  private BridgeOutputCommitter committer;
  private FileSystem fs;

  @BeforeEach
  void setUpTask() throws IOException {
    LocalStoreFileSystem.folder = new File(folder, "store");
    conf.set("fs.s3a.impl", LocalStoreFileSystem.class.getName());
    conf.setBoolean("fs.s3a.impl.disable.cache", true);
    task = task(0, 0);
    committer = new BridgeOutputCommitter(output, task);
    committer.setupJob(job());
    committer.setupTask(task);
    fs = fileSystem(output);
  }

  @AfterEach
  void abortTask() throws IOException {
    committer.abortTask(task);
  }

  @Test
  @SuppressWarnings("deprecation")
  void directoryAndItsParentAreShownButNotStored() throws IOException {
    for (Path path : Arrays.asList(output, output.getParent())) {
      assertFalse(fs.isFile(path));
      assertTrue(fs.getFileStatus(path).isDirectory());
      assertEquals(path, fs.globStatus(path)[0].getPath());
      assertEquals(0, fs.listStatus(path).length);
      assertFalse(fs.listFiles(path, true).hasNext());
      assertEquals(0, fs.getContentSummary(path).getFileCount());
      assertFalse(fs.createNewFile(path));
      assertThrows(FileAlreadyExistsException.class, () -> fs.create(path));
    }
    assertFalse(LocalStoreFileSystem.folder.exists());
  }

  @Test
  @SuppressWarnings("deprecation")
  void taskThatCreatesAnAbsentDirectoryStoresIt() throws IOException {
    assertFalse(fs.exists(output));
    assertFalse(fs.isDirectory(output));
    assertTrue(fs.mkdirs(output));
    assertTrue(new File(LocalStoreFileSystem.folder, uuid + "/out").isDirectory());
  }

  @Test
  void pathsWithSimilarNamesDoNotExist() throws IOException {
    for (String name : Arrays.asList("ou", "out2", "out/child")) {
      Path path = new Path(output.getParent(), name);
      assertFalse(fs.exists(path));
      assertThrows(FileNotFoundException.class, () -> fs.listStatus(path));
    }
  }

  @Test
  void copyByTheDirectorysNameLandsInside() throws IOException {
    Path local = write(new Path(folder.toURI()), "model", bytes(3));
    assertTrue(FileUtil.copy(fileSystem(local), local, fs, output, false, conf));
    assertEquals(3, new File(LocalStoreFileSystem.folder, uuid + "/out/model").length());
  }

  @Test
  void retryWithTheSameConfigurationFindsNoDirectory() throws IOException {
    committer.abortTask(task);
    assertThrows(FileNotFoundException.class, () -> fs.getFileStatus(output));
  }
}

package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A work path to write files below. */
abstract class UploadFixture extends Fixture {
  static final int MIB = 1024 * 1024;
  Path work;

  @BeforeEach
  void open() throws IOException {
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "3s");
    work = committer(task(0, 0)).getWorkPath();
  }

  @AfterEach
  void abort() throws IOException {
    if (store.gate != null) {
      store.gate.release(1_000);
    }
    committer(task(0, 0)).abortTask(task(0, 0));
    assertEquals(0, BufferSpace.reserved(), "bytes left in the memory budget");
  }

  /** A committer after a change of the configuration, which changes the path. */
  void reopen(String key, String value) throws IOException {
    conf.set(key, value);
    work = committer(task(0, 0)).getWorkPath();
  }

  ClosedFile committed() throws IOException {
    List<ClosedFile> files = committedFiles();
    assertEquals(1, files.size());
    return files.get(0);
  }

  List<ClosedFile> committedFiles() throws IOException {
    committer(task(0, 0)).commitTask(task(0, 0));
    return daemon.calls(CommitTaskRequest.class).stream()
        .flatMap(message -> message.getFiles().getFilesList().stream())
        .collect(Collectors.toList());
  }
}

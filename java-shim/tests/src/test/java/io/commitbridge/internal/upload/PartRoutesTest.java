package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.ConfKeys;
import io.commitbridge.testing.FakeStore;
import java.io.IOException;
import java.net.URI;
import java.util.Collections;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A second fake store acts as the proxy. The comparison with S3A covers tunnels and passwords. */
class PartRoutesTest extends UploadFixture {
  private FakeStore proxy;
  private int files;

  @BeforeEach
  void startProxy() throws IOException {
    proxy = new FakeStore();
    conf.set(ConfKeys.UPLOAD_RETRY_TIMEOUT, "1h");
    conf.set("fs.s3a.bucket.bucket.proxy.host", "127.0.0.1");
    reopen("fs.s3a.proxy.port", Integer.toString(URI.create(proxy.url("", 1)).getPort()));
  }

  @AfterEach
  void stopProxy() {
    proxy.close();
  }

  /** Commits a task with one file, and returns the PUTs so far of the store and the proxy. */
  private String upload() throws IOException {
    files++;
    try {
      write(committer(task(files, 0)).getWorkPath(), "f" + files, bytes(10));
      committer(task(files, 0)).commitTask(task(files, 0));
    } catch (IOException e) {
      committer(task(files, 0)).abortTask(task(files, 0));
      throw e;
    }
    return store.puts.size() + " " + proxy.puts.size();
  }

  @Test
  void staysDirectIfTheStoreIsOnlyBusy() throws IOException {
    store.statuses.add(503);
    assertEquals("2 0", upload());
  }

  @Test
  void keepsTheRouteThatLastWorked() throws IOException {
    store.statuses.add(403);
    assertEquals("1 1", upload());
    assertEquals("1 2", upload());
    proxy.statuses.add(403);
    assertEquals("2 3", upload());
    assertEquals("3 3", upload());
  }

  @Test
  void staysDirectIfTheProxyFailsToo() throws IOException {
    store.statuses.add(403);
    proxy.statuses.add(503);
    assertEquals("2 1", upload());
  }

  @Test
  void namesBothFailures() {
    store.statuses.addAll(Collections.nCopies(9, 403));
    proxy.code = "";
    proxy.statuses.addAll(Collections.nCopies(9, 405));
    String message = assertThrows(IOException.class, this::upload).getMessage();
    assertTrue(message.matches(".* 403 .*through the proxy http://127.* 405 .*"), message);
  }
}

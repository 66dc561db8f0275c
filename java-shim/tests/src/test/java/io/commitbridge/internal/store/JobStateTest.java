package io.commitbridge.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.commitbridge.ConfKeys;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobStateTest {
  private static final String STAGING = ".commitbridge/jobs/";

  private final Configuration conf = new Configuration();
  @TempDir
  File lake;

  @BeforeEach
  void startOverwrite() throws IOException {
    conf.set(ConfKeys.ENDPOINTS, "unix://" + lake + "/no-daemon");
    write("t/p=0/old");
    write("t/p=1/old");
    write(STAGING + ".queue/job/0.ticket");
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(block, new Deflater(6, true))) {
      out.write((change("add", "p=0/new") + "\n" + change("add", "p=1/new") + "\n")
          .getBytes(StandardCharsets.UTF_8));
    }
    write(STAGING + ".changes/in-/job.0.0123456789ab",
        "{\"changes\":4,\"format\":\"commitbridge/changes/1\"}",
        "{\"deflated\":\"" + Base64.getEncoder().encodeToString(block.toByteArray()) + "\"}",
        change("remove", "p=0/old"), change("remove", "p=1/old"));
  }

  @Test
  void unpublishedJobCountsOnlyWhereItsFilesAreVisible() throws IOException {
    assertEquals(0, jobsIn("t"));
    write("t/p=0/new");
    assertEquals(Arrays.asList(1, 1, 0),
        Arrays.asList(jobsIn("t"), jobsIn("t/p=0"), jobsIn("t/p=1")));
  }

  @Test
  void publishedJobCountsOnlyWhereOldFilesRemain() throws IOException {
    write("t/p=0/new");
    write("t/p=1/new");
    write(STAGING + "job/0/outcome.json", "{\"outcome\":\"published\"}");
    Files.delete(new File(lake, "t/p=0/old").toPath());
    assertEquals(Arrays.asList(0, 1), Arrays.asList(jobsIn("t/p=0"), jobsIn("t/p=1")));
  }

  @Test
  void endedJobDoesNotCountAlthoughItIsStillQueued() throws IOException {
    write("t/p=0/new");
    write(STAGING + "job/0/outcome.json", "{\"outcome\":\"done\"}");
    assertEquals(0, jobsIn("t"));
  }

  @Test
  void eachDirectoryIsLookedUpInItsOwnStagingRoot() throws IOException {
    write("t/p=0/new");
    write("other/" + STAGING + ".staging-root");
    assertEquals(1, jobsIn("other", "t"));
  }

  @Test
  void unreadableRecordIsAnError() throws IOException {
    write(STAGING + "job/0/outcome.json", "[]");
    assertThrows(IOException.class, () -> jobsIn("t"));
  }

  private int jobsIn(String... directories) throws IOException {
    return Stores.impatient(conf).unfinishedJobsInStore(Arrays.stream(directories)
        .map(it -> new Path("file:" + lake, it)).collect(Collectors.toList())).size();
  }

  private String change(String kind, String file) {
    return "{\"" + kind + "\":\"file://" + lake + "/t/" + file + "\"}";
  }

  private void write(String name, String... lines) throws IOException {
    File file = new File(lake, name);
    Files.createDirectories(file.getParentFile().toPath());
    Files.write(file.toPath(), Arrays.asList(lines));
  }
}

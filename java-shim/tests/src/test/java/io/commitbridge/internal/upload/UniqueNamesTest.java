package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.committer.JobTokens;
import io.commitbridge.proto.v1.*;
import io.commitbridge.testing.Fixture;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.execution.datasources.BucketingUtils;
import org.junit.jupiter.api.Test;

/** Files that an older job has written under the same names. */
class UniqueNamesTest extends Fixture {
  private static final String SPARKS = "part-00001-0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f";

  /** With the job's own part as JOB. */
  private static String named(String relative) {
    return UniqueNames.of(relative, Collections.singletonList("job"))
        .replaceAll("-\\p{XDigit}{16}(?!\\p{XDigit})", "-JOB");
  }

  @Test
  void jobsPartStandsBeforeTheExtension() {
    assertEquals("part-00000-JOB", named("part-00000"));
    assertEquals("a.b/part-r-00000-JOB.txt.gz", named("a.b/part-r-00000.txt.gz"));
    assertEquals("day=2026-01-01/errors-m-00003-JOB", named("day=2026-01-01/errors-m-00003"));
  }

  @Test
  void namesThatReadersLookForStay() {
    for (String name : Arrays.asList("_metadata", "p=1/_metadata", ".part-00000.crc")) {
      assertEquals(name, named(name));
    }
    assertEquals("x/part-r-00000-JOB/data", named("x/part-r-00000/data"));
    assertEquals("x/part-r-00000-JOB/index", named("x/part-r-00000/index"));
    assertEquals("day=1/data-JOB", named("day=1/data"));
  }

  @Test
  void bucketsKeepTheirNumbers() {
    for (String name : Arrays.asList(SPARKS + "_00003.c000.snappy.parquet",
        "p=1/" + SPARKS + "_00003.c000.csv", "00003_0_" + SPARKS + ".c000.zlib.orc")) {
      assertEquals(name, named(name));
    }
    for (String name : Arrays.asList("rows_00003", "rows_00003.csv", "rows-00001_00003.c000.gz")) {
      assertNotEquals(name, named(name));
      assertEquals(3, BucketingUtils.getBucketId(named(name)).get(), named(name));
    }
    assertEquals("000003_0-JOB", named("000003_0"));
  }

  /** The URIs that a job of two tasks commits. */
  private List<String> append(String writeUuid) throws IOException {
    daemon.calls.clear();
    conf.set(JobTokens.SPARK_WRITE_UUID, writeUuid);
    for (int task = 0; task < 2; task++) {
      committer(task(task, 0)).setupTask(task(task, 0));
      Path work = committer(task(task, 0)).getWorkPath();
      Path file = write(work, "part-0000" + task, bytes(10 + task));
      assertEquals(10 + task, fileSystem(file).getFileStatus(file).getLen());
      assertArrayEquals(new Path[] {file}, Arrays.stream(fileSystem(work).listStatus(work))
          .map(status -> status.getPath()).toArray());
      committer(task(task, 0)).commitTask(task(task, 0));
    }
    return daemon.calls(CommitTaskRequest.class).stream()
        .flatMap(message -> message.getFiles().getFilesList().stream())
        .map(file -> file.hasInline() ? file.getInline().getUri() : file.getPending().getUri())
        .collect(Collectors.toList());
  }

  @Test
  void appendsDoNotShareNamesWhereThatIsAskedFor() throws Exception {
    String table = DESTINATION + "/part-0000";
    List<String> plain = Arrays.asList(table + "0", table + "1");
    assertEquals(plain, append(uuid + "-a"));
    assertEquals(plain, append(uuid + "-b"));

    conf.set(ConfKeys.UNIQUE_FILENAMES, "true");
    List<String> first = append(uuid + "-c");
    daemon.maxInlineBytes = 1_000;
    List<String> second = append(uuid + "-d");
    for (List<String> uris : Arrays.asList(first, second)) {
      String own = uris.get(0).substring(table.length() + 1);
      assertEquals(Arrays.asList(table + "0" + own, table + "1" + own), uris);
    }
    assertNotEquals(first, second);
  }
}

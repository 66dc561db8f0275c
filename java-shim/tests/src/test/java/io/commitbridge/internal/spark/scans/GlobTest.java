package io.commitbridge.internal.spark.scans;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.internal.engine.Place;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GlobTest {
  private static final String[] FILES =
      {"a.csv", "p=1/a.csv", "p=1/b.txt", "p=10/a.csv", "p=2/q=a b/c.csv", "[x]/a.csv"};

  @ParameterizedTest
  @ValueSource(strings = {"*", "*/*", "*/*/*", "*.csv", "p=?", "p=[12]/*.csv", "p=[^1]", "p={1,2}",
      "{p=1/a*,p=2/*}", "p=*/q=a b", "\\[x\\]"})
  void reachesTheFilesThatHadoopFinds(String pattern, @TempDir File directory) throws IOException {
    for (String name : FILES) {
      File file = new File(directory, name);
      file.getParentFile().mkdirs();
      assertTrue(file.createNewFile());
    }
    Path root = new Path(directory.toURI());
    try (FileSystem fs = new RawLocalFileSystem()) {
      fs.initialize(root.toUri(), new Configuration());
      FileStatus[] matches = fs.globStatus(new Path(root, pattern));
      assertTrue(matches.length > 0);
      for (String name : FILES) {
        Place file = Place.of(new Path(root, name));
        assertEquals(Arrays.stream(matches).anyMatch(it -> file.isWithin(Place.of(it.getPath()))),
            new Glob(new Path(root, pattern)).reaches(file, true), name);
      }
    }
  }

  @Test
  void reachesTheDirectoriesThatMayHaveAMatch() {
    Glob glob = new Glob(new Path("s3a://lake/raw_*/p=1"));
    assertTrue(glob.reaches(Place.of(new Path("s3://lake/raw_a")), false));
    assertTrue(glob.reaches(Place.of(new Path("s3a://lake/raw_a/p=1/q=2")), false));
    assertFalse(glob.reaches(Place.of(new Path("s3a://lake/raw_a/p=1/_stats")), false));
    assertFalse(glob.reaches(Place.of(new Path("s3a://lake/raw_a/p=2")), false));
    assertFalse(glob.reaches(Place.of(new Path("s3a://lake/events")), false));
  }
}

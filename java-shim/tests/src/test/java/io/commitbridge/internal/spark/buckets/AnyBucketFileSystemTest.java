package io.commitbridge.internal.spark.buckets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AnyBucketFileSystemTest {
  @TempDir static File buckets;
  private final Configuration before = new Configuration(false);
  private final Configuration write = new Configuration(false);

  /** Each bucket is a folder; as S3A's it refuses the paths of others. */
  public static final class BucketFileSystem extends RawLocalFileSystem {
    private URI uri;

    @Override
    public void initialize(URI name, Configuration conf) throws IOException {
      super.initialize(name, conf);
      uri = URI.create(name.getScheme() + "://" + name.getAuthority());
    }

    /** The constructor above asks for it too. */
    @Override
    public URI getUri() {
      return uri == null ? URI.create("many:///") : uri;
    }

    @Override
    public File pathToFile(Path path) {
      checkPath(path);
      return new File(new File(buckets, uri.getAuthority()), path.toUri().getPath());
    }
  }

  @BeforeEach
  void chooseItForOneWrite() {
    before.set("fs.many.impl", BucketFileSystem.class.getName());
    Map<String, String> options = new TreeMap<>();
    AnyBucketFileSystem.choose("many", before, options);
    before.forEach(entry -> write.set(entry.getKey(), entry.getValue()));
    options.forEach(write::set);
  }

  @Test
  void partitionsInOtherBucketsAreFound() throws Exception {
    assertTrue(new File(buckets, "elsewhere/p=1").mkdirs());
    Path partition = new Path("many://elsewhere/p=1");
    Path table = new Path("many://table/t");
    assertThrows(IllegalArgumentException.class,
        () -> table.getFileSystem(before).exists(partition));

    FileSystem fs = table.getFileSystem(write);
    assertTrue(fs.exists(partition));
    assertFalse(fs.exists(new Path("many://elsewhere/p=2")));
    assertFalse(fs.exists(table));
    assertEquals(URI.create("many://table"), fs.getUri());
    assertEquals(BucketFileSystem.class.getName(), fs.getConf().get("fs.many.impl"));
  }

  @Test
  void setupJobLeavesNothingOfIt() {
    AnyBucketFileSystem.forget(write);
    Map<String, String> left = new TreeMap<>();
    write.forEach(entry -> left.put(entry.getKey(), entry.getValue()));
    Map<String, String> expected = new TreeMap<>();
    before.forEach(entry -> expected.put(entry.getKey(), entry.getValue()));
    assertEquals(expected, left);
  }
}

package io.commitbridge.internal.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListingSettingsTest {
  private final Configuration conf = new Configuration(false);

  @Test
  void encryptionOfEmrfsMayBeSetForOneBucket() {
    conf.set("fs.s3.bucket.secret.cse.enabled", "true");
    assertTrue(ListingSettings.alterListing(new Path("s3://secret/t"), conf));
    assertFalse(ListingSettings.alterListing(new Path("s3://lake/t"), conf));
  }

  @Test
  void encryptionOfEmrfsMayBeSetInItsOwnFile(@TempDir File directory) throws IOException {
    Files.write(new File(directory, "emrfs-site.xml").toPath(), Arrays.asList("<configuration>",
        "<property><name>fs.s3.cse.enabled</name><value>true</value></property>",
        "</configuration>"));
    conf.set("fs.s3.impl", "com.amazon.ws.emr.hadoop.fs.EmrFileSystem");
    assertFalse(ListingSettings.alterListing(new Path("s3://lake/t"), conf));
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toURI().toURL()})) {
      conf.setClassLoader(loader);
      assertTrue(ListingSettings.alterListing(new Path("s3://lake/t"), conf));
    }
  }
}

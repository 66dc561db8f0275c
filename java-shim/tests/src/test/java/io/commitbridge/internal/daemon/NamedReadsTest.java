package io.commitbridge.internal.daemon;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.proto.v1.ReadDirectories;
import io.commitbridge.proto.v1.ReadDirectory;
import io.commitbridge.proto.v1.ReadExtent;
import io.commitbridge.proto.v1.ReadFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class NamedReadsTest {
  @Test
  void largeDirectoryIsSplitIntoMessagesThatEveryDaemonAccepts() {
    ReadDirectory.Builder large =
        ReadDirectory.newBuilder().setPath("p=1").setExtent(ReadExtent.READ_EXTENT_TREE);
    for (int i = 0; i < 20_000; i++) {
      large.addFiles(ReadFile.newBuilder().setName("part-" + i).setSizeBytes(i));
    }
    NamedReads reads =
        new NamedReads(Arrays.asList(large.build(), large.clone().clearFiles().build()), false);
    List<ReadFile> files = new ArrayList<>();
    int entries = 0;
    for (ReadDirectories batch : reads.batches()) {
      assertTrue(batch.getSerializedSize() < 60 * 1024);
      for (ReadDirectory entry : batch.getDirectoriesList()) {
        assertEquals(large.getExtent(), entry.getExtent());
        files.addAll(entry.getFilesList());
        entries++;
      }
    }
    assertEquals(large.getFilesList(), files);
    assertEquals(entries + files.size(), reads.count());
  }
}

package io.commitbridge.internal.spark.consistent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;

class KeptListingsTest {
  private final KeptListings kept = new KeptListings();
  private final Object sparksListing = new Object();

  @Test
  void partitionsFromDifferentCallsAreNotCombined() {
    keep(1, "a");
    keep(2, "b");
    assertNull(kept.find(partitions("a", "b")));
    keep(3, "a", "b");
    assertEquals(3, kept.find(partitions("a", "b")).startNanos);
  }

  @Test
  void partitionForgetsOldCallsSoThatTheHeapStaysLevel() {
    for (int call = 0; call < 5_000; call++) {
      keep(call, "old", "new" + call);
    }
    assertEquals(4_999, kept.find(partitions("old", "new4999")).startNanos);
    assertNull(kept.find(partitions("old", "new4900")));
  }

  @Test
  void failedListingIsNotKept() {
    Map<Path, Object> partitions = partitions("a");
    kept.keep(partitions, new Listing(Collections.emptyMap(), partitions.keySet(), 1));
    assertNull(kept.find(partitions));
  }

  private void keep(long call, String... names) {
    Map<Path, List<FileStatus>> files = new HashMap<>();
    partitions(names).keySet().forEach(it -> files.put(it, Collections.emptyList()));
    kept.keep(partitions(names), new Listing(files, Collections.emptySet(), call));
  }

  private Map<Path, Object> partitions(String... names) {
    return Arrays.stream(names)
        .collect(Collectors.toMap(name -> new Path("s3a://lake/p=" + name), any -> sparksListing));
  }
}

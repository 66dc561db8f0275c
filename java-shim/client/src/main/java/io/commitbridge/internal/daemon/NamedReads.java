package io.commitbridge.internal.daemon;

import io.commitbridge.proto.v1.ReadDirectories;
import io.commitbridge.proto.v1.ReadDirectory;
import io.commitbridge.proto.v1.ReadFile;
import java.util.ArrayList;
import java.util.List;

/** What a job has read of the data that it replaces, in the batches of CommitJobWithReads. */
public final class NamedReads {
  /** The most directories and files that the daemon accepts. */
  public static final long MAX_COUNT = 1_100_000;
  /** A batch, and the names of its directory, fit the smallest message limit of a daemon. */
  private static final int BATCH_BYTES = 48 * 1024;

  private final List<ReadDirectories> batches = new ArrayList<>();
  private final boolean keepsNewFiles;
  private final OnlyCopy onlyCopy;
  private final long files;
  private final long count;

  public NamedReads(List<ReadDirectory> directories, boolean keepsNewFiles) {
    this(directories, keepsNewFiles, OnlyCopy.NO);
  }

  /** Splits the directories that are too large for one message. */
  public NamedReads(List<ReadDirectory> directories, boolean keepsNewFiles, OnlyCopy onlyCopy) {
    this.keepsNewFiles = keepsNewFiles;
    this.onlyCopy = onlyCopy;
    List<ReadDirectory> entries = new ArrayList<>();
    for (ReadDirectory directory : directories) {
      ReadDirectory empty = directory.toBuilder().clearFiles().build();
      for (List<ReadFile> part : Batches.of(directory.getFilesList(), BATCH_BYTES)) {
        entries.add(empty.toBuilder().addAllFiles(part).build());
      }
    }
    for (List<ReadDirectory> batch : Batches.of(entries, BATCH_BYTES)) {
      batches.add(ReadDirectories.newBuilder().addAllDirectories(batch).build());
    }
    files = entries.stream().mapToLong(ReadDirectory::getFilesCount).sum();
    count = entries.size() + files;
  }

  public boolean keepsNewFiles() {
    return keepsNewFiles;
  }

  OnlyCopy onlyCopy() {
    return onlyCopy;
  }

  public long files() {
    return files;
  }

  /** Returns the number of directory entries and files. */
  public long count() {
    return count;
  }

  List<ReadDirectories> batches() {
    return batches;
  }
}

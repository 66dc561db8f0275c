package io.commitbridge.internal.upload;

import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.proto.v1.ChecksumAlgorithm;
import io.commitbridge.proto.v1.ClosedFile;
import io.commitbridge.proto.v1.PendingFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** The files of one task attempt in this JVM, by {@link WorkPath.Location#key()}. */
public final class AttemptFiles {
  /** What its files may use up by travelling inline. */
  final InlineBudget inline;
  final ChecksumAlgorithm expectedChecksum;
  final AttemptUploads uploads;
  final FileSizes sizes;
  final AttemptDirectories directories = new AttemptDirectories();
  private final WorkPath attempt;
  private final TreeMap<String, OutputFile> files = new TreeMap<>();
  /** Uploads that were given up while AbortFile didn't go through. */
  private final List<PendingFile> discarded = new ArrayList<>();
  private boolean ended;

  AttemptFiles(WorkPath attempt, AttemptSetup setup, AttemptUploads uploads) {
    this.attempt = attempt;
    inline = setup.inline;
    expectedChecksum = setup.expectedChecksum;
    this.uploads = uploads;
    sizes = new FileSizes(attempt);
  }

  /** Adds a file; returns the one that it takes the place of, or null. */
  synchronized OutputFile put(OutputFile file) throws IOException {
    if (ended) {
      throw new IOException("Cannot add a file, because the task attempt was committed or aborted: "
          + attempt);
    }
    return files.put(file.key, file);
  }

  synchronized OutputFile get(String key) {
    return files.get(key);
  }

  synchronized void remove(OutputFile file) {
    files.remove(file.key, file);
  }

  synchronized void discard(PendingFile pending) {
    discarded.add(pending);
  }

  /** The files of a directory, or all at the destination where it is the work path itself. */
  synchronized List<OutputFile> below(String directory) {
    // The digit 0 follows the slash in Unicode.
    List<OutputFile> found = new ArrayList<>(
        (directory.isEmpty() ? files : files.subMap(directory + "/", directory + "0")).values());
    found.removeIf(file -> directory.isEmpty() && file.key.startsWith("/"));
    return found;
  }

  /** Returns whether a round trip less is worth another request. See {@link FileSizes}. */
  public boolean hasSizableFile() {
    return sizes.hasSizable();
  }

  /** Waits until the daemon has opened the uploads of all closed files. */
  public void awaitOpens(Progress progress) throws IOException {
    List<OutputFile> all;
    synchronized (this) {
      all = new ArrayList<>(files.values());
    }
    for (OutputFile file : all) {
      if (file.isUploading()) {
        uploads.awaitOpen(file, progress);
      }
    }
  }

  /** Waits until the bytes of all closed files are at the store. */
  public void awaitUploads(Progress progress) throws IOException {
    uploads.await(progress);
  }

  /** What commitTask hands over, after {@link #awaitUploads}. A file that isn't whole fails the commit. */
  public synchronized List<ClosedFile> closedFiles() throws IOException {
    List<ClosedFile> closed = new ArrayList<>(files.size());
    for (OutputFile file : files.values()) {
      closed.add(file.toClosedFile());
    }
    return closed;
  }

  /** No file is added any more. */
  synchronized void end() {
    ended = true;
  }

  /** Stops every upload; returns what abortTask names. */
  public List<PendingFile> abort() {
    List<OutputFile> all;
    List<PendingFile> pending;
    synchronized (this) {
      all = new ArrayList<>(files.values());
      pending = new ArrayList<>(discarded);
    }
    for (OutputFile file : all) {
      file.stop();
    }
    uploads.awaitStopped();
    for (OutputFile file : all) {
      PendingFile upload = file.abandon();
      if (upload != null) {
        pending.add(upload);
      }
    }
    return pending;
  }
}

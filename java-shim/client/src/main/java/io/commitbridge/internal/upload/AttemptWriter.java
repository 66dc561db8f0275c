package io.commitbridge.internal.upload;

import io.commitbridge.internal.daemon.Attempts;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.upload.WorkPath.Location;
import io.commitbridge.proto.v1.PendingFile;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathIsNotEmptyDirectoryException;
import org.apache.hadoop.util.Progressable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the FileSystem does, on the registry and the daemon. Paths are absolute. */
public final class AttemptWriter {
  private static final Logger LOG = LoggerFactory.getLogger(AttemptWriter.class);
  private static final long BLOCK_BYTES = 32 * 1024 * 1024;

  private final Settings settings;
  private final BufferSpace space;
  private final Map<URI, SendWindow> windows = new ConcurrentHashMap<>();
  /** Not the JVM's: a thread acts as the user who started it, and Hadoop has a FileSystem for each. */
  private final Executor uploadThreads = AttemptUploads.newThreads();

  /** Nothing is sent. The configuration may be another job's with the same settings. */
  public AttemptWriter(Configuration conf) {
    settings = new Settings(conf).detached();
    space = new BufferSpace(settings);
  }

  /**
   * Starts a file of the attempt that the path names.
   *
   * @param progressable is told while the stream waits for the daemon or the store; may be null
   */
  public OutputStream create(Path path, boolean overwrite, Progressable progressable)
      throws IOException {
    Location location = requireBelowWorkPath(path);
    settings.requireEndpoints();
    AttemptFiles attempt = AttemptRegistry.forWriting(location.work, settings, uploadThreads);
    if (!overwrite && attempt.get(location.key()) != null) {
      throw new FileAlreadyExistsException("The task attempt has already written this file: "
          + location.finalUri());
    }
    if (attempt.directories.contains(location.key())) {
      throw new FileAlreadyExistsException("The task attempt has a directory at this path: "
          + location.finalUri());
    }
    attempt.directories.add(location.parent(), key -> attempt.get(key) != null);
    OutputFile file = new OutputFile(location.key(),
        settings.uniqueFilenames ? location.uniqueUri() : location.finalUri());
    Progress progress = Progress.of(progressable);
    UploadSession session = new UploadSession(
        new DaemonClient(settings, progress), location.work.job(), attempt(location), file,
        settings);
    PartUploader uploader = new PartUploader(settings, session,
        windows.computeIfAbsent(new Path(file.uri).toUri().resolve("/"), any -> new SendWindow()));
    file.sentBy(uploader);
    OutputFile before = attempt.put(file);
    if (before != null) {
      giveUp(location, attempt, before);
    }
    return new UploadStream(file, session, uploader, attempt, space, progress);
  }

  /** As FileSystem.mkdirs. The work path and the directories above it always exist. */
  public void mkdirs(Path path) throws IOException {
    Location location = WorkPath.parse(path);
    if (location == null || location.relative.isEmpty()) {
      return;
    }
    AttemptFiles attempt = AttemptRegistry.forWriting(location.work, settings, uploadThreads);
    if (attempt.get(location.key()) != null) {
      throw new FileAlreadyExistsException("The task attempt has a file at this path: "
          + location.finalUri());
    }
    attempt.directories.add(location, key -> attempt.get(key) != null);
  }

  /** Gives files and directories up. True where there were any. */
  public boolean delete(Path path, boolean recursive) throws IOException {
    Location location = WorkPath.parse(path);
    AttemptFiles attempt = location == null ? null : AttemptRegistry.find(location.work);
    if (attempt == null) {
      return false;
    }
    OutputFile file = attempt.get(location.key());
    List<OutputFile> found = new ArrayList<>();
    if (file != null) {
      found.add(file);
    } else {
      found.addAll(attempt.below(location.key()));
      if (!recursive && !(found.isEmpty() && attempt.directories.below(location.key()).isEmpty())) {
        throw new PathIsNotEmptyDirectoryException(path.toString());
      }
    }
    for (OutputFile each : found) {
      attempt.remove(each);
      giveUp(location, attempt, each);
    }
    return attempt.directories.remove(location.key()) || !found.isEmpty();
  }

  /** As FileSystem.getFileStatus. */
  public FileStatus status(Path path) throws IOException {
    Location location = WorkPath.parse(path);
    if (location == null || location.relative.isEmpty()) {
      return directory(path);
    }
    AttemptFiles attempt = AttemptRegistry.find(location.work);
    if (attempt != null) {
      OutputFile file = attempt.get(location.key());
      if (file != null) {
        return status(path, file);
      }
      if (attempt.directories.contains(location.key())) {
        return directory(path);
      }
    }
    throw new FileNotFoundException("The task attempt has no such file: " + path);
  }

  /** As FileSystem.listStatus. */
  public FileStatus[] list(Path path) throws IOException {
    FileStatus self = status(path);
    Location location = WorkPath.parse(path);
    if (self.isFile()) {
      return new FileStatus[] {self};
    }
    AttemptFiles attempt = location == null ? null : AttemptRegistry.find(location.work);
    Map<String, FileStatus> children = new TreeMap<>();
    if (attempt != null) {
      int skip = location.key().isEmpty() ? 0 : location.key().length() + 1;
      for (OutputFile file : attempt.below(location.key())) {
        if (file.key.indexOf('/', skip) < 0) {
          children.put(file.key, status(new Path(path, "./" + file.key.substring(skip)), file));
        }
      }
      for (String key : attempt.directories.below(location.key())) {
        if (key.indexOf('/', skip) < 0) {
          children.put(key, directory(new Path(path, "./" + key.substring(skip))));
        }
      }
    }
    return children.values().toArray(new FileStatus[0]);
  }

  /** Aborts the upload now; where that fails, abortTask or the end of the job does it. */
  private void giveUp(Location location, AttemptFiles attempt, OutputFile file) {
    PendingFile pending = file.abandon();
    attempt.inline.giveBack(file.inlineBytes());
    if (pending == null) {
      return;
    }
    try {
      new DaemonClient(settings, Progress.NONE)
          .abortFile(location.work.job(), attempt(location), pending);
    } catch (IOException e) {
      attempt.discard(pending);
      LOG.warn("Could not abort the upload of an overwritten or deleted file. It will be aborted"
          + " later: uri={} error={}", file.uri, e.getMessage());
    }
  }

  private static TaskAttemptRef attempt(Location location) {
    return Attempts.attempt(location.work.attemptId);
  }

  private static Location requireBelowWorkPath(Path path) throws IOException {
    Location location = WorkPath.parse(path);
    if (location == null || location.relative.isEmpty()) {
      throw new IOException("Not a file below a task attempt's work path: " + path);
    }
    return location;
  }

  private static FileStatus status(Path path, OutputFile file) {
    return new FileStatus(file.length(), false, 1, BLOCK_BYTES, file.createdAt(), path);
  }

  private static FileStatus directory(Path path) {
    return new FileStatus(0, true, 1, 0, 0, path);
  }
}

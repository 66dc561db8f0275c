package io.commitbridge.testing;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;

/** What an engine finds under s3a: it asks whether the destination exists, and writes nothing. */
public class LocalStoreFileSystem extends RawLocalFileSystem {
  public static volatile File folder;

  @Override
  public URI getUri() {
    return URI.create("s3a://bucket");
  }

  @Override
  public String getScheme() {
    return "s3a";
  }

  @Override
  protected void checkPath(Path path) {}

  @Override
  public File pathToFile(Path path) {
    return new File(folder, path.toUri().getPath());
  }

  /** As OSS's connector, this does not create the target's parent. */
  @Override
  public boolean rename(Path from, Path to) {
    File target = pathToFile(to);
    return pathToFile(from)
        .renameTo(target.isDirectory() ? new File(target, from.getName()) : target);
  }

  /** With paths of the store, which the local one's own statuses haven't. */
  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    File[] files = pathToFile(path).listFiles();
    if (files == null) {
      throw new FileNotFoundException(path.toString());
    }
    return Arrays.stream(files)
        .map(file -> new FileStatus(file.length(), file.isDirectory(), 1, 1, 0,
            new Path(path, file.getName())))
        .toArray(FileStatus[]::new);
  }
}

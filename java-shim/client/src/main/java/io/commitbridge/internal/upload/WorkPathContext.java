package io.commitbridge.internal.upload;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.DelegateToFileSystem;
import org.apache.hadoop.fs.FileSystem;

/** Work paths for programs that write side files by a FileContext. */
public final class WorkPathContext extends DelegateToFileSystem {
  /** Hadoop makes it, by reflection. */
  public WorkPathContext(URI uri, Configuration conf) throws IOException, URISyntaxException {
    super(uri, FileSystem.newInstance(uri, conf), conf, WorkPath.SCHEME, false);
  }
}

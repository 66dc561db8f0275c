package io.commitbridge.internal.committer;

import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.HCatalogStaging;
import io.commitbridge.internal.settings.ObjectOptions;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;

/** Who commits the destination of a committer class. */
public enum Route {
  DAEMON,
  HADOOP,
  /** Spark's commit protocol, which collects the files from Hadoop's work path. */
  PROTOCOL;

  /** Chooses by the destination's scheme. Nothing is sent. */
  public static Route of(Path path, Configuration conf) throws IOException {
    if (QueryEngine.INSTALLED.isPresent()) {
      QueryEngine.INSTALLED.get().adjust(path, conf);
    }
    if (StrayCommitterFactory.diverts(path, conf)) {
      return PROTOCOL;
    }
    if (!Destination.isBridged(path, conf) || HCatalogStaging.contains(path, conf)) {
      return HADOOP;
    }
    UriCredentials.refuse(Destination.qualify(path, conf));
    return DAEMON;
  }

  /** Rejects options that only the daemon can apply, and warns about a mounted bucket. */
  public static void checkUnbridged(Path path, Configuration conf) throws IOException {
    if (path != null) {
      ObjectOptions.checkUnbridged(path, conf);
      Destination.warnIfMounted(path, conf);
    }
  }
}

package io.commitbridge.internal.engine;

import io.commitbridge.CommitbridgeException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** OSS-HDFS shares its scheme and bucket names with OSS, but the daemon cannot reach its files. */
final class OssHdfs {
  private static final Logger LOG = LoggerFactory.getLogger(OssHdfs.class);
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private OssHdfs() {}

  /** Whether a qualified path is on OSS-HDFS. It warns once for each such bucket. */
  static boolean holds(Path path, Configuration conf) {
    String authority = String.valueOf(path.toUri().getAuthority());
    if (!"oss".equalsIgnoreCase(path.toUri().getScheme())
        || !new OssBucket(authority, conf).isHdfs()) {
      return false;
    }
    if (WARNED.add(authority)) {
      LOG.warn("oss://{} is read and written without Commitbridge, because its oss-dls endpoint"
          + " selects OSS-HDFS. If you mean plain OSS, name that endpoint in the URI or in"
          + " fs.oss.bucket.{}.endpoint", authority, OssBucket.nameIn(authority));
    }
    return true;
  }

  static void refusePartition(Path path, Configuration conf) throws CommitbridgeException {
    if (holds(path, conf)) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The partition at "
          + path + " cannot be committed together with its table, because it is on OSS-HDFS. Move"
          + " the partition to the same kind of store as the table");
    }
  }
}

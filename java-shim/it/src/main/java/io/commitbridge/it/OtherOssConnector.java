package io.commitbridge.it;

import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;

/** hadoop-aliyun under another name, for which the jar reads JindoSDK's settings. */
public final class OtherOssConnector extends FilterFileSystem {
  public OtherOssConnector() throws ReflectiveOperationException {
    super((FileSystem) Class.forName("org.apache.hadoop.fs.aliyun.oss.AliyunOSSFileSystem")
        .getConstructor().newInstance());
  }

  @Override
  public String getScheme() {
    return fs.getScheme();
  }
}

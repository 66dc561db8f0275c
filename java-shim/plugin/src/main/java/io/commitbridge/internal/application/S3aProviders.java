package io.commitbridge.internal.application;

import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URI;
import java.security.PrivilegedExceptionAction;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.security.UserGroupInformation;

/**
 * S3A's credential providers for one bucket. It uses reflection, because the jar links against
 * neither S3A nor the AWS SDK, of which Hadoop 3.3 has version 1 and later releases have version 2.
 */
final class S3aProviders implements Closeable {
  private final URI uri;
  private final Configuration conf;
  private final UserGroupInformation user;
  private FileSystem fs;
  private Object providers;

  S3aProviders(String bucket, Configuration source) throws IOException {
    uri = URI.create("s3a://" + bucket + "/");
    user = UserGroupInformation.getCurrentUser();
    conf = new Configuration(source);
    // This FileSystem must neither wait for the store nor abort uploads.
    conf.set("fs.s3a.bucket." + bucket + ".multipart.purge", "false");
    conf.set("fs.s3a.bucket.probe", "0");
  }

  /** Returns the current credentials, as JSON in the format of {@code credential_process}. */
  String resolve() throws IOException, InterruptedException {
    return user.doAs((PrivilegedExceptionAction<String>) () -> {
      // The application's FileSystem.closeAll() closes this FileSystem too.
      if (providers == null || (Boolean) call(providers, "isClosed")) {
        close();
        // A cached FileSystem would make Hadoop ignore the settings that the program makes later.
        fs = FileSystem.newInstance(uri, conf);
        providers =
            fs.getClass().getMethod("shareCredentials", String.class).invoke(fs, "commitbridge");
        // This releases only the shared reference. The FileSystem keeps its own.
        call(providers, "close");
      }
      Object keys = call(providers, "resolveCredentials", "getCredentials");
      Object id = call(keys, "accessKeyId", "getAWSAccessKeyId");
      if (id == null) {
        throw new IOException("The credentials are anonymous");
      }
      return "{\"AccessKeyId\":" + quote(id)
          + ",\"SecretAccessKey\":" + quote(call(keys, "secretAccessKey", "getAWSSecretKey"))
          + ",\"SessionToken\":" + quote(call(keys, "sessionToken", "getSessionToken")) + "}";
    });
  }

  @Override
  public void close() {
    IOUtils.closeStream(fs);
    fs = null;
    providers = null;
  }

  /** Calls the method that has one of the names. Returns null if there is none. */
  private static Object call(Object target, String... names) throws ReflectiveOperationException {
    for (Method method : target.getClass().getMethods()) {
      if (method.getParameterCount() == 0 && Arrays.asList(names).contains(method.getName())) {
        // A provider may return an instance of a private class.
        method.setAccessible(true);
        return method.invoke(target);
      }
    }
    return null;
  }

  private static String quote(Object value) {
    String text = value == null ? "" : value.toString().trim();
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}

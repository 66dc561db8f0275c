package io.commitbridge.internal.store;

import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.engine.TokenEncryption;
import io.commitbridge.proto.v1.Protection;
import io.commitbridge.proto.v1.Sighting;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.security.PrivilegedExceptionAction;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.security.UserGroupInformation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The application's own FileSystem for one bucket. This JVM may be unable to use it. */
final class Connector {
  private static final Logger LOG = LoggerFactory.getLogger(Connector.class);
  /** The keys that can select a store. Some servers give each account its own buckets. */
  private static final Pattern ADDRESS =
      Pattern.compile("endpoint|accesspoint|root\\.url|proxy\\.(host|port)|access\\.key");

  private final URI uri;
  private final Configuration ofJob;
  private final long timeoutMs;
  private final boolean isCached;
  private final Configuration conf;

  interface Use<T> {
    T of(FileSystem fs) throws IOException;
  }

  Connector(Path path, Configuration ofJob, long timeoutMs) throws InterruptedIOException {
    uri = path.toUri();
    this.ofJob = ofJob;
    this.timeoutMs = timeoutMs;
    isCached = !ofJob.getBoolean("fs." + uri.getScheme() + ".impl.disable.cache", false);
    Configuration found = null;
    try {
      found = isCached ? use(FileSystem::getConf) : null;
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Could not create the FileSystem of {}", path, e);
    }
    conf = found == null ? ofJob : found;
  }

  /** The settings in effect. A cached FileSystem keeps those that it was created with. */
  Configuration conf() {
    return conf;
  }

  /** Applies the encryption of the connector's delegation token, if it has one. */
  Protection withToken(Protection configured) throws IOException {
    String bucket = uri.getAuthority();
    try {
      return use(TokenEncryption::new).applyTo(configured, bucket);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("Could not read the encryption of S3A's delegation token for {}: {}. If the token"
          + " has any, set it in fs.s3a.encryption.algorithm and .key too", bucket, e.toString());
      return configured;
    }
  }

  /** Changes whenever the connector may reach another store. */
  String address() {
    Map<String, String> settings = new TreeMap<>(conf.getPropsWithPrefix("fs."));
    settings.keySet().removeIf(key -> !ADDRESS.matcher(key).find());
    return uri.getScheme() + "://" + uri.getAuthority() + " " + settings;
  }

  Sighting lookFor(String key) throws InterruptedIOException, TimeoutException {
    Path path = new Path(uri.getScheme(), uri.getAuthority(), "/" + key);
    try {
      return use(fs -> {
        try {
          fs.getFileStatus(path);
          return Sighting.SIGHTING_PRESENT;
        } catch (FileNotFoundException e) {
          return Sighting.SIGHTING_ABSENT;
        }
      });
    } catch (ExecutionException e) {
      LOG.info("Could not look for {}: {}", path, e.getCause().toString());
      // S3A and OSS's SDK have their own errors for a missing bucket. The jar links to neither.
      return e.getCause().getClass().getSimpleName().equals("UnknownStoreException")
          || e.getCause().toString().contains("[ErrorCode]: NoSuchBucket")
          ? Sighting.SIGHTING_ABSENT : Sighting.SIGHTING_FAILED;
    }
  }

  /** Uses another thread, because a connector without a route to its store retries for minutes. */
  <T> T use(Use<T> use)
      throws InterruptedIOException, ExecutionException, TimeoutException {
    PrivilegedExceptionAction<T> action = () -> {
      FileSystem fs = FileSystem.get(uri, ofJob);
      try {
        return use.of(fs);
      } finally {
        if (!isCached) {
          fs.close();
        }
      }
    };
    FutureTask<T> task;
    try {
      // Hadoop caches a FileSystem per user, and newer JDKs do not pass the user to a new thread.
      UserGroupInformation user = UserGroupInformation.getCurrentUser();
      task = new FutureTask<>(() -> user.doAs(action));
    } catch (IOException e) {
      throw new ExecutionException(e);
    }
    Thread thread = new Thread(task, "commitbridge-store-check");
    thread.setDaemon(true);
    thread.start();
    try {
      return task.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw Retry.interrupted("The check of the store");
    } finally {
      task.cancel(true);
    }
  }
}

package io.commitbridge.internal.settings;

import com.google.common.io.BaseEncoding;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.proto.v1.DataPlane;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeysPublic;

/**
 * All that the shim needs to reach daemon and store, read once from a configuration. Two equal
 * configurations give equal hashes: the hash is the authority of the work path, so that Hadoop's
 * FileSystem cache never serves a job with the settings of another.
 */
public final class Settings {
  public final List<String> endpoints;
  /** Who the calls are made for; the channels of two users are never shared. */
  public final String user;
  public final String tokenFile;
  public final boolean useProxy;
  public final boolean tls;
  public final String caFile;
  public final String certFile;
  public final String keyFile;
  public final long connectTimeoutMs;
  public final long rpcTimeoutMs;
  public final long rpcRetryTimeoutMs;
  public final long commitJobTimeoutMs;
  /** Bytes of a file that travels with commitTask, as far as the daemon takes such; 0 for none. */
  public final long inlineLimitBytes;
  public final boolean uniqueFilenames;
  public final boolean publishManifest;
  public final boolean emptySuccessMarker;
  public final boolean checksStore;
  public final boolean appliesProtection;
  /** The ways that parts may take. */
  public final List<DataPlane> dataPlanes;
  public final int uploadParallelism;
  public final boolean isUploadParallelismSet;
  public final int smallFileParallelism;
  /** Empty for the default, which depends on the JVM's heap and so must not enter the hash. */
  public final OptionalLong uploadMemoryBytes;
  public final String uploadLocalDirs;
  public final long uploadRetryTimeoutMs;
  public final int uploadConnectTimeoutMs;
  public final int uploadReadTimeoutMs;
  /** Unlike {@link #dataPlanes}, these do not depend on the JVM, so they can enter the hash. */
  private final List<DataPlane> allowedPlanes;
  private final Configuration conf;

  /**
   * Reads them. Missing endpoints aren't refused here: constructors of committers read settings,
   * and an error belongs into setupJob.
   *
   * @throws IllegalArgumentException for a value that a key can't have
   */
  public Settings(Configuration conf) {
    this(conf, HadoopUser.current());
  }

  private Settings(Configuration conf, String user) {
    this.conf = conf;
    this.user = user;
    endpoints = Collections.unmodifiableList(
        new ArrayList<>(conf.getTrimmedStringCollection(ConfKeys.ENDPOINTS)));
    tokenFile = conf.getTrimmed(ConfKeys.AUTH_TOKEN_FILE, "");
    useProxy = Values.flag(conf, ConfKeys.USE_PROXY, false);
    tls = Values.flag(conf, ConfKeys.TLS_ENABLED, false);
    caFile = conf.getTrimmed(ConfKeys.TLS_CA_FILE, "");
    certFile = conf.getTrimmed(ConfKeys.TLS_CERT_FILE, "");
    keyFile = conf.getTrimmed(ConfKeys.TLS_KEY_FILE, "");
    connectTimeoutMs = ms(conf, ConfKeys.CONNECT_TIMEOUT, ConfKeys.CONNECT_TIMEOUT_DEFAULT);
    rpcTimeoutMs = ms(conf, ConfKeys.RPC_TIMEOUT, ConfKeys.RPC_TIMEOUT_DEFAULT);
    rpcRetryTimeoutMs = ms(conf, ConfKeys.RPC_RETRY_TIMEOUT, ConfKeys.RPC_RETRY_TIMEOUT_DEFAULT);
    commitJobTimeoutMs =
        ms(conf, ConfKeys.COMMIT_JOB_TIMEOUT, ConfKeys.COMMIT_JOB_TIMEOUT_DEFAULT);
    inlineLimitBytes = Values.bytes(conf, ConfKeys.INLINE_LIMIT, ConfKeys.INLINE_LIMIT_DEFAULT);
    uniqueFilenames = Values.flag(conf, ConfKeys.UNIQUE_FILENAMES, false)
        && ObjectOptions.fileName(conf).isEmpty();
    publishManifest = Values.flag(conf, ConfKeys.PUBLISH_MANIFEST, false);
    emptySuccessMarker = Values.flag(conf, ConfKeys.EMPTY_SUCCESS_MARKER, true);
    checksStore = Values.flag(conf, ConfKeys.CHECK_STORE, true);
    appliesProtection = Values.flag(conf, ConfKeys.APPLY_PROTECTION, true);
    allowedPlanes = dataPlanes(conf);
    dataPlanes = OldJava.usable(allowedPlanes);
    uploadParallelism =
        Values.count(conf, ConfKeys.UPLOAD_PARALLELISM, ConfKeys.UPLOAD_PARALLELISM_DEFAULT);
    isUploadParallelismSet = !conf.getTrimmed(ConfKeys.UPLOAD_PARALLELISM, "").isEmpty();
    smallFileParallelism = Values.count(conf, ConfKeys.UPLOAD_SMALL_FILE_PARALLELISM,
        Values.count(conf, ConfKeys.UPLOAD_PARALLELISM, ConfKeys.UPLOAD_SMALL_FILE_PARALLELISM_DEFAULT));
    uploadMemoryBytes = conf.getTrimmed(ConfKeys.UPLOAD_MEMORY, "").isEmpty()
        ? OptionalLong.empty() : OptionalLong.of(Values.bytes(conf, ConfKeys.UPLOAD_MEMORY, 0));
    uploadLocalDirs = conf.getTrimmed(ConfKeys.UPLOAD_LOCAL_DIRS, "");
    uploadRetryTimeoutMs =
        ms(conf, ConfKeys.UPLOAD_RETRY_TIMEOUT, ConfKeys.UPLOAD_RETRY_TIMEOUT_DEFAULT);
    uploadConnectTimeoutMs = (int) Math.min(Integer.MAX_VALUE,
        ms(conf, ConfKeys.UPLOAD_CONNECT_TIMEOUT, ConfKeys.UPLOAD_CONNECT_TIMEOUT_DEFAULT));
    uploadReadTimeoutMs = (int) Math.min(Integer.MAX_VALUE,
        ms(conf, ConfKeys.UPLOAD_READ_TIMEOUT, ConfKeys.UPLOAD_READ_TIMEOUT_DEFAULT));
  }

  /** The same settings for an object that outlives the job. See {@link DetachedConf}. */
  public Settings detached() {
    return new Settings(DetachedConf.of(conf), user);
  }

  private static List<DataPlane> dataPlanes(Configuration conf) {
    switch (Values.oneOf(conf, ConfKeys.DATA_PLANE, "auto", "auto", "direct", "stream")) {
      case "direct":
        return Collections.singletonList(DataPlane.DATA_PLANE_DIRECT);
      case "stream":
        return Collections.singletonList(DataPlane.DATA_PLANE_STREAM);
      default:
        return Arrays.asList(DataPlane.DATA_PLANE_DIRECT, DataPlane.DATA_PLANE_STREAM);
    }
  }

  private static long ms(Configuration conf, String key, String defaultValue) {
    return Values.milliseconds(conf, key, defaultValue);
  }

  /** The source of these settings, which also has those of the store's connector. */
  public Configuration conf() {
    return conf;
  }

  /** Refuses settings that name no daemon. */
  public void requireEndpoints() throws CommitbridgeException {
    if (endpoints.isEmpty()) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          ConfKeys.ENDPOINTS + " is not set. Set it to the Commitbridge daemon's address, as"
          + " host:port or unix:///path. In Spark, prefix the key with spark.hadoop.");
    }
    if (certFile.isEmpty() != keyFile.isEmpty()) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION,
          "Only one of " + ConfKeys.TLS_CERT_FILE + " and " + ConfKeys.TLS_KEY_FILE
              + " is set: mTLS needs both");
    }
  }

  /** Whether {@link #readToken} may find one: to open a key store takes a while. */
  public boolean mayHaveToken() {
    return !(conf.get(ConfKeys.AUTH_TOKEN, "") + providerPath()).isEmpty();
  }

  /** The bearer token out of Hadoop's credential providers or the configuration; empty without one. */
  public String readToken() throws IOException {
    char[] found = conf.getPassword(ConfKeys.AUTH_TOKEN);
    return found == null ? "" : new String(found).trim();
  }

  private String providerPath() {
    return conf.get(CommonConfigurationKeysPublic.HADOOP_SECURITY_CREDENTIAL_PROVIDER_PATH, "");
  }

  /** What a channel depends on. */
  public String connectionKey() {
    return user + "\n" + connection();
  }

  private String connection() {
    return String.join("\n", String.join(",", endpoints), tokenFile, Boolean.toString(useProxy),
        Boolean.toString(tls), caFile, certFile, keyFile, conf.get(ConfKeys.AUTH_TOKEN, ""),
        providerPath());
  }

  /** Hex digest of all that files depend on but the user, whom Hadoop's cache tells apart by itself. */
  public String hash() {
    return shortHash(String.join("\n", connection(), Long.toString(connectTimeoutMs),
        Long.toString(rpcTimeoutMs), Long.toString(rpcRetryTimeoutMs),
        Long.toString(commitJobTimeoutMs), Long.toString(inlineLimitBytes),
        Boolean.toString(uniqueFilenames), Integer.toString(uploadParallelism),
        Boolean.toString(isUploadParallelismSet),
        Integer.toString(smallFileParallelism), uploadMemoryBytes.toString(), uploadLocalDirs,
        Long.toString(uploadRetryTimeoutMs), Integer.toString(uploadConnectTimeoutMs),
        Integer.toString(uploadReadTimeoutMs), allowedPlanes.toString(),
        new TreeMap<>(conf.getValByRegex("^fs\\..*\\.proxy\\.")).toString()));
  }

  /** The first 64 bits of a text's SHA-256, in hex. */
  public static String shortHash(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256")
          .digest(text.getBytes(StandardCharsets.UTF_8));
      return BaseEncoding.base16().lowerCase().encode(digest, 0, 8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("This JVM does not provide SHA-256", e);
    }
  }
}

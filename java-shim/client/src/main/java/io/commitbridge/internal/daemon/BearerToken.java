package io.commitbridge.internal.daemon;

import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.attribute.FileTime;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the token with every call: the content of the token file, which is read again when it changed,
 * or else what Hadoop's configuration and credential providers have.
 */
final class BearerToken implements ClientInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(BearerToken.class);
  /** A provider may lie in HDFS, and doesn't say when it changed. */
  private static final long READ_AGAIN_MS = 300_000;
  private static final long TRY_AGAIN_MS = 10_000;
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String TOKEN_ALONE =
      "it must contain only the token, without a name, spaces or invisible characters";

  private final Settings settings;
  private final String file;
  private String token;
  private FileTime readAt;
  private long readSize;
  private long readAgainMs;
  private boolean warned;

  BearerToken(Settings settings) {
    this.settings = settings;
    file = settings.tokenFile;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    ClientCall<Q, R> call = next.newCall(method, options);
    if (file.isEmpty() && !settings.mayHaveToken()) {
      return call;
    }
    return new ForwardingClientCall.SimpleForwardingClientCall<Q, R>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        String current = file.isEmpty() ? configured() : current();
        if (!file.isEmpty() || !current.isEmpty()) {
          headers.put(AUTHORIZATION, "Bearer " + current);
        }
        super.start(listener, headers);
      }
    };
  }

  private synchronized String configured() {
    if (token != null && Retry.nowMs() < readAgainMs) {
      return token;
    }
    readAgainMs = Retry.nowMs() + READ_AGAIN_MS;
    String found = token == null ? "" : token;
    try {
      found = settings.readToken();
    } catch (IOException e) {
      readAgainMs = Retry.nowMs() + TRY_AGAIN_MS;
      if (!warned) {
        // Most who have a provider keep other secrets in it, and their daemon asks for no token.
        LOG.warn("Could not read {} from Hadoop's credential providers: error={}",
            ConfKeys.AUTH_TOKEN, e.toString());
      }
      warned = true;
    }
    token = isToken(found) ? found : null;
    if (token == null) {
      throw Status.UNAUTHENTICATED.withDescription("The value of " + ConfKeys.AUTH_TOKEN
          + " can't be used: " + TOKEN_ALONE).asRuntimeException();
    }
    return token;
  }

  private synchronized String current() {
    try {
      if (HandedFiles.isOne(file)) {
        return tokenIn(HandedFiles.read(file));
      }
      Path path = Paths.get(file);
      FileTime modified = Files.getLastModifiedTime(path);
      long size = Files.size(path);
      if (token == null || !modified.equals(readAt) || size != readSize) {
        token = tokenIn(Files.readAllBytes(path));
        readAt = modified;
        readSize = size;
      }
      return token;
    } catch (IOException e) {
      throw Status.UNAUTHENTICATED.withDescription("Cannot read the token file named by "
          + ConfKeys.AUTH_TOKEN_FILE + ": " + e).asRuntimeException();
    }
  }

  static String tokenIn(byte[] content) throws IOException {
    String text = new String(content, StandardCharsets.UTF_8);
    String token = (text.startsWith("\ufeff") ? text.substring(1) : text).trim();
    if (token.isEmpty()) {
      throw new IOException("it is empty");
    }
    if (!isToken(token)) {
      throw new IOException(TOKEN_ALONE + ". Save the file as UTF-8");
    }
    return token;
  }

  /** Whatever else is in it would be sent too, and the daemon would only say that it doesn't know it. */
  private static boolean isToken(String text) {
    return text.chars().allMatch(c -> c > ' ' && c < 0x7f);
  }
}

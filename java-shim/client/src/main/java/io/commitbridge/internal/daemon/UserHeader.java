package io.commitbridge.internal.daemon;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/** Names Hadoop's user for the daemon's log. It gives no right: that is the bearer token's. */
final class UserHeader {
  private static final Metadata.Key<String> USER =
      Metadata.Key.of("x-hadoop-user", Metadata.ASCII_STRING_MARSHALLER);

  private UserHeader() {}

  static ClientInterceptor of(String user) {
    Metadata headers = new Metadata();
    if (!user.isEmpty()) {
      headers.put(USER, user.replaceAll("[^ -~]", "?"));
    }
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }
}

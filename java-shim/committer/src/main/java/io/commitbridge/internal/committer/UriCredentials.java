package io.commitbridge.internal.committer;

import io.commitbridge.CommitbridgeException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.Path;

/** Keeps a secret in a destination's URI out of work paths, logs and calls of the daemon. */
final class UriCredentials {
  /** A secret can contain slashes. Azure's {@code container@account} has no colon. */
  private static final Pattern WITH_SECRET = Pattern.compile("([^:/]+://)(?!arn:)[^/:@]*:[^@]*@");

  private UriCredentials() {}

  static void refuse(Path destination) throws CommitbridgeException {
    Matcher uri = WITH_SECRET.matcher(destination.toString());
    if (uri.lookingAt()) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The output path has"
          + " credentials in its URI (" + uri.group(1) + "KEY:SECRET@...), which would be stored"
          + " and logged with the job. Remove them from the URI, and set them in the connector's"
          + " configuration. The daemon uses the credentials of its own configuration");
    }
  }
}

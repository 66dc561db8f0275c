package io.commitbridge.internal.daemon;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import io.grpc.protobuf.StatusProto;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.security.AccessControlException;

/** What gRPC says, as IOExceptions whose sentences say what to do. */
final class Failures {
  /** A try that fails sooner was refused rather than cut. */
  private static final long CUT_MS = 1_000;
  private static final Pattern THREE_DIGITS = Pattern.compile("\\b\\d{3}\\b");

  /** How Netty words an answer that begins with "HTTP/". */
  private static final Pattern SPEAKS_HTTP_1 =
      Pattern.compile("not SETTINGS.*: 485454502f", Pattern.CASE_INSENSITIVE);

  private static final Pattern NETTYS_PIPELINE = Pattern.compile("\\s*Channel Pipeline: \\[.*?\\]");

  private Failures() {}

  /** One failed try of a call. */
  static final class Failure {
    final Status status;
    final String reason;
    final long retryDelayMs;
    /** How long the try lasted. */
    final long lastedMs;
    private final boolean fromServer;

    Failure(Status status, String reason, long retryDelayMs, boolean fromServer, long lastedMs) {
      this.status = status;
      this.reason = reason;
      this.retryDelayMs = retryDelayMs;
      this.fromServer = fromServer;
      this.lastedMs = lastedMs;
    }

    /** Whether the same call may be sent again, by the retry contract of proto/README.md. */
    boolean mayRepeat() {
      switch (status.getCode()) {
        case UNAVAILABLE:
        case DEADLINE_EXCEEDED:
          return true;
        case ABORTED:
          return fromServer;
        case INTERNAL:
        case CANCELLED:
        case UNKNOWN:
        case UNIMPLEMENTED:
          // Without a daemon's details, these statuses come from a proxy or a broken connection.
          return !fromServer && !isOwnFault() && !isTooLarge();
        default:
          return false;
      }
    }

    /** Whether the call had been running for a while, and ended without a daemon's response. */
    boolean isCut() {
      return !fromServer && !isDeadline() && !isConnectFailure() && lastedMs >= CUT_MS;
    }

    /** Whether a proxy has rejected the size of the request. */
    boolean isTooLarge() {
      return isHttp(Status.Code.UNKNOWN, "413");
    }

    /** gRPC maps several HTTP statuses to one code, and keeps the number only in its message. */
    private boolean isHttp(Status.Code code, String httpStatus) {
      Matcher number = THREE_DIGITS.matcher(String.valueOf(status.getDescription()));
      return !fromServer && status.getCode() == code && number.find()
          && number.group().equals(httpStatus);
    }

    /** Whether this JVM has cancelled the call, or failed to make it. */
    private boolean isOwnFault() {
      Throwable cause = status.getCause();
      return (cause instanceof RuntimeException || cause instanceof Error)
          && !isCausedBy(IOException.class);
    }

    /** Whether no answer came in the time that this side gave the call. */
    boolean isDeadline() {
      return status.getCode() == Status.Code.DEADLINE_EXCEEDED && !fromServer;
    }

    /** Whether the call never left this machine, since nothing accepted the connection. */
    boolean isConnectFailure() {
      return isCausedBy(ConnectException.class, NoRouteToHostException.class,
          UnknownHostException.class, FileNotFoundException.class);
    }

    /** Whether the host didn't even refuse the connection, as one that is down, or starts. */
    boolean isSilence() {
      return isCausedBy(ConnectTimeoutException.class);
    }

    private boolean isCausedBy(Class<?>... types) {
      for (Throwable t = status.getCause(); t != null; t = t.getCause()) {
        for (Class<?> type : types) {
          if (type.isInstance(t)) {
            return true;
          }
        }
      }
      return false;
    }

    /** Whether another endpoint may do better. */
    boolean isEndpointsFault() {
      return mayRepeat() && !reason.equals("CONCURRENT_OPERATION")
          && !reason.equals("STORE_UNAVAILABLE");
    }

    boolean is(String wanted) {
      return reason.equals(wanted);
    }

    /** What happened, in the server's words or in the transport's. */
    String text() {
      StringBuilder text = new StringBuilder();
      String description = status.getDescription();
      // If the error is not a daemon's, the lines after the first are the error page of a proxy.
      text.append(description == null ? status.getCode().name()
          : fromServer ? description : description.split("\n", 2)[0]);
      Throwable cause = fromServer ? null : status.getCause();
      String last = text.toString();
      for (int depth = 0; cause != null && depth < 4; depth++, cause = cause.getCause()) {
        // Netty's, without a word, where the path of a unix socket doesn't exist.
        String message = cause instanceof FileNotFoundException && cause.getMessage() == null
            ? "there is no such file" : cause.getMessage();
        if (message != null && !last.contains(message)) {
          text.append(": ").append(message);
          last = message;
        }
      }
      return NETTYS_PIPELINE.matcher(text).replaceAll("");
    }
  }

  static Failure of(Throwable thrown) {
    return of(thrown, 0);
  }

  static Failure of(Throwable thrown, long lastedMs) {
    Status status = Status.fromThrowable(thrown);
    com.google.rpc.Status details = StatusProto.fromThrowable(thrown);
    String reason = "";
    long delayMs = 0;
    boolean fromServer = false;
    if (details != null) {
      for (Any detail : details.getDetailsList()) {
        try {
          if (detail.is(ErrorInfo.class)) {
            reason = detail.unpack(ErrorInfo.class).getReason();
            fromServer = true;
          } else if (detail.is(RetryInfo.class)) {
            com.google.protobuf.Duration delay = detail.unpack(RetryInfo.class).getRetryDelay();
            delayMs = delay.getSeconds() * 1000 + delay.getNanos() / 1_000_000;
          }
        } catch (InvalidProtocolBufferException e) {
          // A detail that can't be read says nothing; code and description still do.
          continue;
        }
      }
    }
    return new Failure(status, reason, delayMs, fromServer, lastedMs);
  }

  /** The exception for a call that isn't repeated, or no longer. */
  static IOException toIoException(Failure failure, String call, String endpoint, String tried) {
    Status.Code code = failure.status.getCode();
    if (SPEAKS_HTTP_1.matcher(failure.text()).find()) {
      return new CommitbridgeException(CommitbridgeException.UNREACHABLE,
          "No Commitbridge daemon answers " + call + " at " + endpoint + ": the server there speaks"
          + " HTTP/1, not gRPC. Set " + ConfKeys.ENDPOINTS + " to one of the daemon's `listen`"
          + " addresses, not to its admin port or to the store");
    }
    if (failure.reason.isEmpty() && failure.mayRepeat()) {
      return new CommitbridgeException(CommitbridgeException.UNREACHABLE,
          "No Commitbridge daemon answers " + call + " at " + endpoint + " (" + failure.text() + ")"
              + tried + adviceIfUnanswered(failure));
    }
    if (failure.isTooLarge()) {
      return new CommitbridgeException("LIMIT_EXCEEDED", call + " failed, because a proxy at "
          + endpoint + " limits the size of requests (HTTP status 413). Remove that limit, with"
          + " `client_max_body_size 0` in nginx or the annotation `proxy-body-size: \"0\"` in"
          + " ingress-nginx");
    }
    String reason = failure.reason.isEmpty() ? code.name() : failure.reason;
    String message = call + " failed: " + failure.text() + " [" + reason + ", daemon at " + endpoint
        + "]" + tried + advice(reason);
    CommitbridgeException exception = new CommitbridgeException(reason, message);
    boolean isDenied = code == Status.Code.PERMISSION_DENIED || code == Status.Code.UNAUTHENTICATED;
    if (!isDenied && !reason.equals("DESTINATION_EXISTS")) {
      return exception;
    }
    IOException hadoops =
        isDenied ? new AccessControlException(message) : new FileAlreadyExistsException(message);
    hadoops.initCause(exception);
    return hadoops;
  }

  private static String adviceIfUnanswered(Failure failure) {
    String advice = failure.isConnectFailure()
        ? ". Start the daemon, or set " + ConfKeys.ENDPOINTS + " to the daemon's address"
        : ". Check that a daemon listens there (" + ConfKeys.ENDPOINTS
            + ") and whether it expects TLS (commitbridge.tls.*)";
    if (failure.isCut()) {
      return advice + ". The last try was cut after " + failure.lastedMs / 1000 + " s. If a proxy"
          + " did that, raise its timeout, such as grpc_read_timeout in nginx";
    }
    // By default, Spark may send every attempt of a task to the same node.
    return advice + ". To survive a node that lacks its daemon, list a second endpoint, or in Spark"
        + " set spark.excludeOnFailure.enabled=true";
  }

  /** What the server's own sentence can't know: keys of this side's configuration. */
  private static String advice(String reason) {
    switch (reason.toUpperCase(Locale.ROOT)) {
      case "JOB_EXISTS":
        return ". Give the job another token (" + ConfKeys.JOB_TOKEN + ")";
      case "UNAUTHENTICATED":
        return ". Check " + ConfKeys.AUTH_TOKEN + ", " + ConfKeys.AUTH_TOKEN_FILE
            + " and commitbridge.tls.*";
      case "STORE_UNAVAILABLE":
        return ". The daemon can't reach the store: see its log";
      default:
        return "";
    }
  }
}

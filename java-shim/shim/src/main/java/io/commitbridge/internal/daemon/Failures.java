package io.commitbridge.internal.daemon;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import io.grpc.protobuf.StatusProto;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.security.AccessControlException;

/** What gRPC says, as IOExceptions whose sentences say what to do. */
final class Failures {
  /** How grpc-java words a connection that the server's end cut in the middle of a call. */
  private static final Pattern CONNECTION_LOST = Pattern.compile(
      "RST_STREAM|HTTP/2 error|GOAWAY|end[- ]of[- ]stream|connection (reset|closed)|broken pipe",
      Pattern.CASE_INSENSITIVE);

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
    private final boolean fromServer;

    Failure(Status status, String reason, long retryDelayMs, boolean fromServer) {
      this.status = status;
      this.reason = reason;
      this.retryDelayMs = retryDelayMs;
      this.fromServer = fromServer;
    }

    /** Whether the same call may be sent again: every RPC is idempotent. */
    boolean mayRepeat() {
      switch (status.getCode()) {
        case UNAVAILABLE:
        case DEADLINE_EXCEEDED:
          return true;
        case ABORTED:
          return "CONCURRENT_OPERATION".equals(reason);
        case INTERNAL:
        case CANCELLED:
        case UNKNOWN:
          // A connection that closed while a message was written is UNKNOWN, with the reason behind it.
          return !fromServer && (isCausedBy(IOException.class) || status.getDescription() != null
              && CONNECTION_LOST.matcher(status.getDescription()).find());
        default:
          return false;
      }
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
      text.append(description == null ? status.getCode().name() : description);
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
    Status status;
    com.google.rpc.Status details;
    if (thrown instanceof StatusRuntimeException) {
      status = ((StatusRuntimeException) thrown).getStatus();
      details = StatusProto.fromThrowable(thrown);
    } else if (thrown instanceof StatusException) {
      status = ((StatusException) thrown).getStatus();
      details = StatusProto.fromThrowable(thrown);
    } else {
      status = Status.fromThrowable(thrown);
      details = null;
    }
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
    return new Failure(status, reason, delayMs, fromServer);
  }

  /** The exception for a call that isn't repeated, or no longer. */
  static IOException toIoException(Failure failure, String call, String endpoint, String tried) {
    Status.Code code = failure.status.getCode();
    if (failure.reason.isEmpty() && failure.mayRepeat()) {
      return new CommitbridgeException(CommitbridgeException.UNREACHABLE,
          "No Commitbridge daemon answers " + call + " at " + endpoint + " (" + failure.text() + ")"
              + tried + (failure.isConnectFailure()
                  ? ". Start the daemon, or set " + ConfKeys.ENDPOINTS + " to the daemon's address"
                  : ". Check that a daemon listens there (" + ConfKeys.ENDPOINTS
                      + ") and whether it expects TLS (commitbridge.tls.*)"));
    }
    if (SPEAKS_HTTP_1.matcher(failure.text()).find()) {
      return new CommitbridgeException(CommitbridgeException.UNREACHABLE,
          "No Commitbridge daemon answers " + call + " at " + endpoint + ": the server there speaks"
          + " HTTP/1, not gRPC. Set " + ConfKeys.ENDPOINTS + " to one of the daemon's `listen`"
          + " addresses, not to its admin port or to the store");
    }
    String reason = failure.reason.isEmpty() ? code.name() : failure.reason;
    String message = call + " failed: " + failure.text() + " [" + reason + ", daemon at " + endpoint
        + "]" + tried + advice(reason);
    CommitbridgeException exception = new CommitbridgeException(reason, message);
    IOException hadoops;
    switch (code) {
      case PERMISSION_DENIED:
      case UNAUTHENTICATED:
        hadoops = new AccessControlException(message);
        break;
      default:
        if (!reason.equals("DESTINATION_EXISTS")) {
          return exception;
        }
        hadoops = new FileAlreadyExistsException(message);
    }
    hadoops.initCause(exception);
    return hadoops;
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
      case "UNIMPLEMENTED":
        return ". Use a jar and a daemon from the same release";
      default:
        return "";
    }
  }
}

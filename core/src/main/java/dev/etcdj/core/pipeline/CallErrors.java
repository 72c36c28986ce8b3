package dev.etcdj.core.pipeline;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Chooses the error that a client gets when the server ends its call. The server never uses
/// `CANCELED` for its own decisions, because the client would take that for its own cancellation.
public final class CallErrors {
  private static final Logger LOG = LoggerFactory.getLogger(CallErrors.class);

  private CallErrors() {}

  /// Ends `call` with the error for an exception that its operation threw. Other calls are not
  /// affected.
  public static void failCall(Call call, String operation, RuntimeException cause) {
    call.fail(of(operation, cause));
  }

  /// Converts an exception to the error for the client. Any other exception than an [EtcdException]
  /// is logged and becomes an internal error.
  public static EtcdException of(String operation, RuntimeException cause) {
    if (cause instanceof EtcdException error) {
      return error;
    }
    var line = LOG.atError();
    // The message of a storage error explains it, so the stack trace is left out.
    line =
        cause instanceof StorageException
            ? line.addKeyValue("error", cause.getMessage())
            : line.setCause(cause);
    line.log("call {} failed", operation);
    return new EtcdException(RpcError.Code.INTERNAL, "internal error");
  }

  /// The error for when the member is stopping, or the state that the call waited on was closed
  /// without a replacement.
  public static EtcdException stopped() {
    return RpcError.STOPPED.exception();
  }

  /// The error for a call that requires a leader while there is none.
  static EtcdException noLeader() {
    return RpcError.NO_LEADER.exception();
  }

  /// Whether clients take `error` to mean that the request changed nothing and may be sent again.
  static boolean isSafeToRetry(EtcdException error) {
    String text = error.text();
    return text.equals(RpcError.REQUEST_TOO_MANY_REQUESTS.text())
        || text.equals(RpcError.NO_LEADER.text())
        || text.equals(RpcError.MEMBER_CANNOT_SERVE.text())
        || text.equals(RpcError.PROPOSAL_DROPPED.text());
  }

  /// Whether `error` is one of the timeouts of a proposal that was not applied in time (KV-25).
  public static boolean isTimeout(EtcdException error) {
    return error.text().startsWith(RpcError.TIMEOUT.text())
        || error.text().equals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text());
  }

  /// The error for a request that may have been applied, and whose response cannot be delivered. It
  /// is the timeout, because etcd's clients treat that as an unknown outcome.
  public static EtcdException outcomeUnknown() {
    return RpcError.TIMEOUT.exception();
  }

  /// The error for a response that exceeds the maximum size of a gRPC message.
  static EtcdException responseTooLarge() {
    return new EtcdException(
        RpcError.Code.RESOURCE_EXHAUSTED, "trying to send message larger than max (2147483647)");
  }
}

package dev.etcdj.core.pipeline;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The errors that a client gets when the server ends a call. The server never ends a call with
/// `CANCELED`, because the client would conclude that it had canceled the call itself.
public final class CallErrors {
  private static final Logger LOG = LoggerFactory.getLogger(CallErrors.class);

  private CallErrors() {}

  /// Ends `call` because its operation threw `cause`. The client gets the error that [#of] returns.
  /// Other calls are not affected.
  public static void failCall(Call call, String operation, RuntimeException cause) {
    // A member that shuts down ends its calls, and then closes the store under their reads.
    if (!call.hasEnded() || !StorageException.isClosed(cause)) {
      call.fail(of(operation, cause));
    }
  }

  /// Converts an exception to the error for the client. An [EtcdException] is returned unchanged.
  /// Any other exception is logged and becomes an internal error.
  public static EtcdException of(String operation, RuntimeException cause) {
    if (cause instanceof EtcdException error) {
      return error;
    }
    var line = LOG.atError();
    // A StorageException is logged without a stack trace, because its message explains the failure.
    line =
        cause instanceof StorageException
            ? line.addKeyValue("error", cause.getMessage())
            : line.setCause(cause);
    line.log("call {} failed", operation);
    return new EtcdException(RpcError.Code.INTERNAL, "internal error");
  }

  /// The error for a call that cannot finish because the member is stopping, or because a component
  /// that the call needs was closed for good.
  public static EtcdException stopped() {
    return RpcError.STOPPED.exception();
  }

  /// The error for a call that requires a leader, when this member knows no leader.
  static EtcdException noLeader() {
    return RpcError.NO_LEADER.exception();
  }

  /// Whether `error` tells the client that the request changed nothing and may be sent again.
  static boolean isSafeToRetry(EtcdException error) {
    String text = error.text();
    return text.equals(RpcError.REQUEST_TOO_MANY_REQUESTS.text())
        || text.equals(RpcError.NO_LEADER.text())
        || text.equals(RpcError.MEMBER_CANNOT_SERVE.text())
        || text.equals(RpcError.PROPOSAL_DROPPED.text());
  }

  /// Whether `error` is one of the timeout errors, which a client gets if its proposal was not
  /// applied in time (KV-25).
  public static boolean isTimeout(EtcdException error) {
    return error.text().startsWith(RpcError.TIMEOUT.text())
        || error.text().equals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text());
  }

  /// The error for a request that may have been applied, but whose response cannot be delivered. It
  /// is the timeout error, because etcd's clients treat a timeout as an unknown outcome.
  public static EtcdException outcomeUnknown() {
    return RpcError.TIMEOUT.exception();
  }

  /// The error for a response that exceeds the maximum size of a gRPC message.
  static EtcdException responseTooLarge() {
    return new EtcdException(
        RpcError.Code.RESOURCE_EXHAUSTED, "trying to send message larger than max (2147483647)");
  }
}

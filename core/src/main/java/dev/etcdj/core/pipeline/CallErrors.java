package dev.etcdj.core.pipeline;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides what a caller is told when the server ends its call. Nothing that the server does by
/// itself looks to a client as if it had cancelled.
public final class CallErrors {
  private static final Logger LOG = LoggerFactory.getLogger(CallErrors.class);

  private CallErrors() {}

  /// Ends `call` because of what was thrown while it was served; nothing else is harmed.
  public static void thrown(Call call, String operation, RuntimeException cause) {
    call.fail(of(operation, cause));
  }

  /// The error for what was thrown. Logs it unless it is meant for the client.
  public static EtcdException of(String operation, RuntimeException cause) {
    if (cause instanceof EtcdException error) {
      return error;
    }
    var line = LOG.atError();
    // What a disk has done is told by its words.
    line =
        cause instanceof StorageException
            ? line.addKeyValue("error", cause.getMessage())
            : line.setCause(cause);
    line.log("call {} failed", operation);
    return new EtcdException(RpcError.Code.INTERNAL, "internal error");
  }

  /// The member is stopping, or the state that the call waited on is gone with no other in its
  /// place.
  public static EtcdException stopped() {
    return RpcError.STOPPED.exception();
  }

  /// There is no leader, and the caller wants one.
  static EtcdException noLeader() {
    return RpcError.NO_LEADER.exception();
  }

  /// Whether clients take `error` to mean that the request changed nothing and may be sent again.
  static boolean meansNothingHappened(EtcdException error) {
    String text = error.text();
    return text.equals(RpcError.REQUEST_TOO_MANY_REQUESTS.text())
        || text.equals(RpcError.NO_LEADER.text())
        || text.equals(RpcError.MEMBER_CANNOT_SERVE.text())
        || text.equals(RpcError.PROPOSAL_DROPPED.text());
  }

  /// Whether `error` is one of the ends of a proposal that was not applied in time (KV-25).
  public static boolean isTimeout(EtcdException error) {
    return error.text().startsWith(RpcError.TIMEOUT.text())
        || error.text().equals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text());
  }

  /// The request may have been applied, and its response cannot be delivered. etcd's clients know
  /// the timeout as the error that leaves the outcome unknown.
  public static EtcdException outcomeUnknown() {
    return RpcError.TIMEOUT.exception();
  }

  /// The response exceeds what a gRPC message can hold.
  static EtcdException responseTooLarge() {
    return new EtcdException(
        RpcError.Code.RESOURCE_EXHAUSTED, "trying to send message larger than max (2147483647)");
  }
}

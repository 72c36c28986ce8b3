package dev.etcdj.client.transport;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;

/// A write was sent, and the client cannot tell whether it took effect. It may also take effect
/// later. Any other [EtcdException] from a single request means that the request changed nothing.
///
/// ```java
/// try {
///   kv.txn(transfer);
/// } catch (UnknownOutcomeException e) {
///   // Send it again only if its conditions keep it from being applied twice.
/// }
/// ```
public final class UnknownOutcomeException extends EtcdException {
  private static final long serialVersionUID = 1L;

  /// Errors that come before a change is proposed, although their code does not say so.
  private static final List<RpcError> REFUSALS =
      List.of(RpcError.UNHEALTHY, RpcError.MEMBER_NOT_ENOUGH_STARTED, RpcError.PASSWORD_TOO_LONG);

  UnknownOutcomeException(EtcdException original) {
    super(original);
  }

  /// What the caller gets for a change that was sent and ended with `error`.
  @SuppressWarnings("deprecation") // the transport is deprecated only for applications
  static EtcdException classify(EtcdException error) {
    boolean unknown =
        switch (error.code()) {
          // RESOURCE_EXHAUSTED: the response may have been too large, and etcd applies the write
          // that exceeds its quota.
          case CANCELED,
              UNKNOWN,
              DEADLINE_EXCEEDED,
              RESOURCE_EXHAUSTED,
              ABORTED,
              INTERNAL,
              UNAVAILABLE,
              OK ->
              REFUSALS.stream().noneMatch(refusal -> refusal.text().equals(error.text()));
          case INVALID_ARGUMENT,
              NOT_FOUND,
              ALREADY_EXISTS,
              PERMISSION_DENIED,
              FAILED_PRECONDITION,
              OUT_OF_RANGE,
              UNIMPLEMENTED,
              DATA_LOSS,
              UNAUTHENTICATED ->
              false;
        };
    return unknown && !Errors.isMemberRefusal(error) ? new UnknownOutcomeException(error) : error;
  }
}

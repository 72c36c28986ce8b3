package dev.etcdj.core.lease;

import dev.etcdj.proto.status.RpcError;

/// The outcome of a keepalive or of a time-to-live query.
///
/// @param <T> the leader's result for a lease that exists
public sealed interface LeaseOutcome<T> {
  /// The lease exists, and `value` is the leader's result for it.
  record Found<T>(T value) implements LeaseOutcome<T> {}

  /// The lease does not exist (LEASE-42, LEASE-63).
  record NotFound<T>() implements LeaseOutcome<T> {}

  /// No leader can give a result at the moment. The request may be retried.
  record Unavailable<T>(RpcError cause) implements LeaseOutcome<T> {}
}

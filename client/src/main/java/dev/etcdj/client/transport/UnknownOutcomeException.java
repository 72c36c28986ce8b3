package dev.etcdj.client.transport;

import dev.etcdj.proto.status.EtcdException;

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

  /// Creates an exception with the code and text of `original`.
  public UnknownOutcomeException(EtcdException original) {
    super(original);
  }
}

package dev.etcdj.core.refusal;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;

/// The error for a request that was refused because the member is overloaded, or because the
/// request exceeds a size limit. [#reason] becomes a label of the metric that counts refusals.
public final class OverloadedException extends EtcdException {
  private static final long serialVersionUID = 1L;

  private final RefusalReason reason;

  OverloadedException(RefusalReason reason, RpcError error) {
    super(error.code(), error.text());
    this.reason = reason;
  }

  OverloadedException(RefusalReason reason, String text) {
    super(RpcError.Code.RESOURCE_EXHAUSTED, text);
    this.reason = reason;
  }

  public RefusalReason reason() {
    return reason;
  }
}

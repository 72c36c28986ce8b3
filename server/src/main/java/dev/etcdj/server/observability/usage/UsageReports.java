package dev.etcdj.server.observability.usage;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.quota.PrefixQuotas;

/// Builds the responses of `Inspect.Usage` and `Inspect.Quotas`, without their headers. Not for an
/// event loop.
public final class UsageReports {

  private UsageReports() {}

  /// @throws EtcdException if the separators are not valid
  public static UsageResponse usage(StoreUsage store, UsageRequest request) {
    try {
      return store.list(request);
    } catch (IllegalArgumentException e) {
      throw new EtcdException(RpcError.Code.INVALID_ARGUMENT, "etcdserver: " + e.getMessage());
    }
  }

  public static QuotasResponse quotas(PrefixQuotas quotas) {
    return QuotasResponse.newBuilder()
        .addAllQuotas(quotas.uses().stream().map(UsageReports::message).toList())
        .build();
  }

  private static QuotaUsage message(PrefixQuotas.Use use) {
    return QuotaUsage.newBuilder()
        .setPrefix(use.limit().prefix())
        .setResource(use.limit().resource().label())
        .setLimit(use.limit().amount())
        .setUsed(use.used())
        .setEnforced(use.limit().enforced())
        .build();
  }
}

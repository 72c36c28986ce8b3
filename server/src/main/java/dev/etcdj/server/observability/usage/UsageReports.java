package dev.etcdj.server.observability.usage;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.server.admission.quota.PrefixQuotas;

/// Builds the responses of `Inspect.Usage` and `Inspect.Quotas`, without their headers. Not for an
/// event loop.
public final class UsageReports {
  private static final int DEFAULT_LIMIT = 1_000;

  private UsageReports() {}

  public static UsageResponse usage(StoreUsage store, UsageRequest request) {
    int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit();
    StoreUsage.Listing listing = store.list(request.getPrefix(), request.getDepth(), limit);
    return UsageResponse.newBuilder()
        .setTotal(message(listing.total()))
        .addAllPrefixes(listing.prefixes().stream().map(UsageReports::message).toList())
        .setMore(listing.more())
        .build();
  }

  public static QuotasResponse quotas(PrefixQuotas quotas) {
    return QuotasResponse.newBuilder()
        .addAllQuotas(quotas.uses().stream().map(UsageReports::message).toList())
        .build();
  }

  public static PrefixUsage message(StoreUsage.Prefix prefix) {
    return PrefixUsage.newBuilder()
        .setPrefix(prefix.prefix())
        .setKeys(prefix.keys())
        .setLiveBytes(prefix.liveBytes())
        .setHistoryBytes(prefix.historyBytes())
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

package dev.etcdj.server.observability.usage;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.server.admission.quota.PrefixQuotas;

/// Builds the responses of `Inspect.Usage` and `Inspect.Quotas`, without their headers. Not for an
/// event loop.
public final class UsageReports {
  private static final int DEFAULT_LIMIT = 1_000;

  private UsageReports() {}

  /// @throws EtcdException if the separators are not valid
  public static UsageResponse usage(StoreUsage store, UsageRequest request) {
    int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit();
    KeySeparators separators;
    try {
      separators = KeySeparators.orSlash(request.getSeparators());
    } catch (IllegalArgumentException e) {
      throw new EtcdException(RpcError.Code.INVALID_ARGUMENT, "etcdserver: " + e.getMessage());
    }
    StoreUsage.Listing listing =
        store.list(request.getPrefix(), separators::contains, request.getDepth(), limit);
    return UsageResponse.newBuilder()
        .setTotal(message(listing.total()))
        .addAllPrefixes(listing.prefixes().stream().map(UsageReports::message).toList())
        .setSeparators(ByteString.copyFromUtf8(separators.characters()))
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

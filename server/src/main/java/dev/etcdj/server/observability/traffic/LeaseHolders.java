package dev.etcdj.server.observability.traffic;

import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.proto.etcdjpb.LeaseHolder;
import dev.etcdj.proto.etcdjpb.LeaseHoldersRequest;
import dev.etcdj.proto.etcdjpb.LeaseHoldersResponse;
import dev.etcdj.server.observability.requests.RequestedRange;

/// Builds the response of `Inspect.LeaseHolders`.
public final class LeaseHolders {
  private static final int MAX_LIMIT = 1000;

  private LeaseHolders() {}

  public static LeaseHoldersResponse of(LeaseStore leases, LeaseHoldersRequest request) {
    int limit =
        request.getLimit() == 0 ? Traffic.DEFAULT_LIMIT : Math.min(request.getLimit(), MAX_LIMIT);
    LeaseHoldersResponse.Builder response =
        LeaseHoldersResponse.newBuilder().setTotalLeases(leases.count());
    for (long id : leases.withMostKeys(limit)) {
      LeaseStore.KeySummary holding = leases.keySummary(id);
      if (holding != null) {
        response.addLeases(
            LeaseHolder.newBuilder()
                .setId(id)
                .setGrantedTtl(holding.ttlSeconds())
                .setKeys(holding.keys())
                .setPrefix(RequestedRange.shortCopy(holding.commonPrefix())));
      }
    }
    return response.build();
  }
}

package dev.etcdj.server.cluster.lease;

import dev.etcdj.server.consensus.peer.PeerServer;
import java.util.function.BiConsumer;

/// Where the leader answers lease calls of other members (LEASE-90..92).
public final class LeaseRoutes {
  /// Path of keepalives.
  public static final String KEEP_ALIVE = "/leases";

  /// Path of many keepalives at once. Ours: etcd has none.
  public static final String BATCH = "/members/renewals";

  /// Path of many keepalives that may wait for a revoke or a reset. Since 0.4.0.
  public static final String WAITING_BATCH = "/members/waiting-renewals";

  /// Path of time-to-live queries.
  public static final String INTERNAL = "/leases/internal";

  private LeaseRoutes() {}

  /// Serves what other members forward to this one.
  public static void serve(
      BiConsumer<String, PeerServer.Answering> routes, LeaseRenewals renewals) {
    routes.accept(KEEP_ALIVE, renewals::serveKeepAlive);
    routes.accept(BATCH, renewals::serveBatch);
    routes.accept(WAITING_BATCH, renewals::serveWaitingBatch);
    routes.accept(INTERNAL, renewals::serveInternal);
  }
}

package dev.etcdj.server.cluster.version;

import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.DowngradeJob;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.peer.PeerServer;
import java.nio.charset.StandardCharsets;

/// `GET /downgrade/enabled` on the peer port: an older member asks it before it joins (CLUS-114).
public final class DowngradeRoute {
  private DowngradeRoute() {}

  public static void serve(
      PeerServer server, Membership membership, LinearizableReads reads, DowngradeJob job) {
    String cluster = MemberIds.hex(membership.clusterId());
    server.addHandler(
        "GET",
        "/downgrade/enabled",
        _ ->
            reads
                .ready()
                .handle(
                    (_, failure) ->
                        failure == null
                            ? enabled(job.target() != null)
                            : HttpReply.error(
                                500, "failed linearized read: " + failure.getMessage()))
                .thenApply(reply -> reply.with("X-Etcd-Cluster-ID", cluster)));
  }

  private static HttpReply enabled(boolean enabled) {
    byte[] text = Boolean.toString(enabled).getBytes(StandardCharsets.UTF_8);
    return HttpReply.of(200, "text/plain", text);
  }
}

package dev.etcdj.server.cluster.version;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.json.Json;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.DowngradeJob;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.server.transport.http.Versions;
import dev.etcdj.server.transport.peer.PeerClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides the cluster version, on the leader: the lowest of all members' versions, or 3.0.0 while
/// one is unknown and nothing is decided yet; raised when all are known, lowered only by a
/// [DowngradeJob], which ends when all members run its version (RAFT-161, RAFT-165).
public final class VersionMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(VersionMonitor.class);
  private static final long PERIOD_NANOS = 4_000_000_000L;
  private static final long ASK_NANOS = 2_000_000_000L;
  private static final ReleaseNumber LOWEST = new ReleaseNumber(3, 0);

  private final Membership membership;
  private final RaftHandle raft;
  private final Proposer proposer;
  private final PeerClient client;
  private final DowngradeJob downgrade;
  private final String ownVersion;

  public VersionMonitor(
      Membership membership,
      RaftHandle raft,
      Proposer proposer,
      PeerClient client,
      DowngradeJob downgrade,
      String ownVersion) {
    this.membership = membership;
    this.raft = raft;
    this.proposer = proposer;
    this.client = client;
    this.downgrade = downgrade;
    this.ownVersion = ownVersion;
  }

  /// Decides again and again from now on.
  ///
  /// @param downgradeCheckNanos pause between looks whether a downgrade has ended; 0: never
  public void start(Timers timers, long downgradeCheckNanos) {
    timers.every(PERIOD_NANOS, this::decide);
    if (downgradeCheckNanos > 0) {
      timers.every(downgradeCheckNanos, this::endDowngrade);
    }
  }

  /// A leader has begun its term. Nobody is asked when no answer could change anything: the
  /// writes that have waited for a leader come first. Any thread; does not block.
  public void termBegan() {
    ReleaseNumber decided = number(membership.clusterVersion());
    ReleaseNumber own = number(ownVersion);
    // Not `equals`: a record's is linked at its first call, and the term's first writes wait here.
    if (decided == null
        || own == null
        || decided.compareTo(own) != 0
        || downgrade.target() != null) {
      decide();
    }
  }

  private void decide() {
    if (raft.view().isLeader()) {
      versions().thenAccept(this::decide);
    }
  }

  private void endDowngrade() {
    if (raft.view().isLeader() && downgrade.target() != null) {
      versions().thenAccept(this::endDowngrade);
    }
  }

  /// The version of each member, null where it is unknown.
  private CompletableFuture<List<@Nullable ReleaseNumber>> versions() {
    List<CompletableFuture<@Nullable String>> asked = new ArrayList<>();
    for (Member member : membership.members()) {
      asked.add(
          member.id() == membership.self()
              ? CompletableFuture.completedFuture(ownVersion)
              : ask(member));
    }
    return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
        .thenApply(_ -> asked.stream().map(answer -> number(answer.join())).toList());
  }

  private static @Nullable ReleaseNumber number(@Nullable String version) {
    return version == null ? null : ReleaseNumber.parse(version);
  }

  private CompletableFuture<@Nullable String> ask(Member member) {
    return client
        .call(member.peerUrls(), "GET", "/version", new byte[0], _ -> {}, ASK_NANOS, 4096)
        .<@Nullable String>thenApply(VersionMonitor::serverVersion)
        .exceptionally(_ -> null);
  }

  private static @Nullable String serverVersion(PeerClient.Response response) {
    return response.status() == 200
        ? Json.parse(response.body(), Versions.Body.class).etcdserver()
        : null;
  }

  private void decide(List<@Nullable ReleaseNumber> versions) {
    ReleaseNumber decided = number(membership.clusterVersion());
    ReleaseNumber lowest =
        versions.contains(null)
            ? null
            : versions.stream()
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(LOWEST);
    ReleaseNumber next = next(decided, lowest, number(downgrade.target()));
    if (next != null) {
      var _ =
          proposer.propose(
              InternalRaftRequest.CLUSTER_VERSION_SET_FIELD_NUMBER,
              ClusterVersionSetRequest.newBuilder().setVer(next.clusterVersion()).build(),
              _ -> {});
    }
  }

  /// The cluster version to set, or null to leave it.
  ///
  /// @param decided null before the first decision
  /// @param lowest of the members' versions, null while one is unknown
  /// @param target of a downgrade, null without one
  static @Nullable ReleaseNumber next(
      @Nullable ReleaseNumber decided,
      @Nullable ReleaseNumber lowest,
      @Nullable ReleaseNumber target) {
    if (decided == null) {
      return lowest == null ? LOWEST : lowest;
    }
    if (lowest == null) {
      return null;
    }
    if (target != null) {
      boolean possible = decided.mayGoDownTo(target) && lowest.mayGoDownTo(target);
      return possible ? target : null;
    }
    return lowest.compareTo(decided) > 0 ? lowest : null;
  }

  private void endDowngrade(List<@Nullable ReleaseNumber> versions) {
    ReleaseNumber target = number(downgrade.target());
    if (target != null && versions.stream().allMatch(target::equals)) {
      LOG.atInfo()
          .addKeyValue("cluster-version", target.clusterVersion())
          .log("the cluster has been downgraded");
      var _ =
          proposer.propose(
              InternalRaftRequest.DOWNGRADE_INFO_SET_FIELD_NUMBER,
              DowngradeInfoSetRequest.getDefaultInstance(),
              _ -> {});
    }
  }
}

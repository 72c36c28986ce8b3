package dev.etcdj.server.service;

import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.apply.Applier;
import dev.etcdj.server.lease.LeaseRenewals;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.propose.Proposer;
import dev.etcdj.server.propose.RequestIds;
import dev.etcdj.server.propose.Timers;
import dev.etcdj.server.raftnode.RaftHandle;
import dev.etcdj.server.read.LinearizableReads;
import dev.etcdj.server.reconfig.MemberChanges;
import dev.etcdj.server.snapshot.SnapshotSource;
import dev.etcdj.server.space.Defragmentation;
import dev.etcdj.server.space.StoreSpace;
import dev.etcdj.server.state.ReplicatedState;
import dev.etcdj.server.wire.ResponseHeaders;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The parts of a member that operations stand on, in groups.
///
/// @param leases renewals and queries, wherever the leader is
/// @param timers for what is checked now and then
/// @param snapshots writes the applied state into a file that goes when it is closed
public record ServiceContext(
    Limits limits,
    State state,
    Consensus consensus,
    LeaseRenewals leases,
    WatchHub watches,
    Timers timers,
    ResponseHeaders headers,
    BigReads bigReads,
    Admission admission,
    Supplier<CompletableFuture<SnapshotSource>> snapshots,
    WatchTimes watchTimes) {

  /// @param version as reported by Status (CLUS-130)
  /// @param quotaConfiguredBytes as configured (CLUS-131)
  public record Limits(
      String version,
      int maxTxnOps,
      int maxRequestBytes,
      long quotaConfiguredBytes,
      long electionTimeoutNanos) {}

  /// What the log has made of this member so far.
  public record State(
      ReplicatedState stores,
      Membership membership,
      Applier applier,
      StoreSpace space,
      Defragmentation defragmentation) {}

  /// The ways into the log, and of reading after it.
  public record Consensus(
      RaftHandle raft,
      Proposer proposer,
      LinearizableReads reads,
      RequestIds ids,
      MemberChanges changes) {}

  RaftHandle raft() {
    return consensus.raft();
  }

  Proposer proposer() {
    return consensus.proposer();
  }

  LinearizableReads reads() {
    return consensus.reads();
  }

  MemberChanges changes() {
    return consensus.changes();
  }

  ReplicatedState stores() {
    return state.stores();
  }

  Membership membership() {
    return state.membership();
  }
}

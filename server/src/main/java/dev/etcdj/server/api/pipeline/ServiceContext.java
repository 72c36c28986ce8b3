package dev.etcdj.server.api.pipeline;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.RequestIds;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.apply.Applier;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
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
    WatchTimes watchTimes,
    ProgressAfterReads progress) {

  /// Creates the [ProgressAfterReads] of these parts.
  public ServiceContext(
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
    this(
        limits,
        state,
        consensus,
        leases,
        watches,
        timers,
        headers,
        bigReads,
        admission,
        snapshots,
        watchTimes,
        new ProgressAfterReads(
            limits.progressAfterReads(),
            () -> state.membership().members().size() > 1,
            timers::nanoTime));
  }

  /// @param version as reported by Status (CLUS-130)
  /// @param quotaConfiguredBytes as configured (CLUS-131)
  /// @param progressAfterReads the feature gate of [ProgressAfterReads]
  public record Limits(
      String version,
      int maxTxnOps,
      int maxRequestBytes,
      long quotaConfiguredBytes,
      long electionTimeoutNanos,
      boolean progressAfterReads) {
    /// With progress notifications as in etcd.
    public Limits(
        String version,
        int maxTxnOps,
        int maxRequestBytes,
        long quotaConfiguredBytes,
        long electionTimeoutNanos) {
      this(version, maxTxnOps, maxRequestBytes, quotaConfiguredBytes, electionTimeoutNanos, false);
    }
  }

  /// What the log has made of this member so far.
  public record State(
      ReplicatedState stores,
      Membership membership,
      Applier applier,
      StoreSpace space,
      Defragmentation defragmentation,
      MemberHealth health) {}

  /// The ways into the log, and of reading after it.
  public record Consensus(
      RaftHandle raft,
      Proposer proposer,
      LinearizableReads reads,
      RequestIds ids,
      MemberChanges changes) {}

  public RaftHandle raft() {
    return consensus.raft();
  }

  public Proposer proposer() {
    return consensus.proposer();
  }

  public LinearizableReads reads() {
    return consensus.reads();
  }

  public MemberChanges changes() {
    return consensus.changes();
  }

  /// See [BigReads#mayBeCold].
  public boolean mayBeCold() {
    return bigReads.mayBeCold(stores().backend());
  }

  /// The heap that one read may take.
  public long readBytes() {
    return admission.sizes().readBytes();
  }

  public ReplicatedState stores() {
    return state.stores();
  }

  public MemberHealth health() {
    return state.health();
  }

  public Membership membership() {
    return state.membership();
  }
}

package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;

/// Resets the checkpoints that an etcd leader has inherited. With its default feature gates, etcd
/// never resets one, and a keepalive then gives the lease only the time of its checkpoint. An
/// earlier leader leaves checkpoints behind if it stops right after etcd has joined, or if it runs
/// 0.6.0.
///
/// A follower does this once in each term. So it does not work against an etcd leader that writes
/// checkpoints of its own.
public final class CheckpointCleaner {
  private final LeaseStore leases;
  private final RaftHandle raft;
  private final LinearizableReads reads;
  private final Proposer proposer;
  private final LongPredicate isEtcd;
  private final AtomicBoolean inFlight = new AtomicBoolean();

  /// The last term in which no lease had a checkpoint. The thread that completes a read writes it,
  /// and the `timers` thread reads it.
  private volatile long cleanTerm;

  /// @param isEtcd whether the member with that ID is known to run etcd
  public CheckpointCleaner(
      LeaseStore leases,
      RaftHandle raft,
      LinearizableReads reads,
      Proposer proposer,
      LongPredicate isEtcd) {
    this.leases = leases;
    this.raft = raft;
    this.reads = reads;
    this.proposer = proposer;
    this.isEtcd = isEtcd;
  }

  /// Starts a periodic task on `timers`.
  public void start(Timers timers) {
    timers.every(LeaseCheckpointer.POLL_INTERVAL_NANOS, this::poll);
  }

  private void poll() {
    RaftView view = raft.view();
    if (view.term() == cleanTerm
        || !isEtcd.test(view.leader())
        || !inFlight.compareAndSet(false, true)) {
      return;
    }
    // After the read, this member has applied the checkpoints of all earlier terms.
    reads.await(
        ReadCallback.of(
            error -> error.ifPresentOrElse(_ -> inFlight.set(false), () -> reset(view.term()))));
  }

  private void reset(long term) {
    List<LeaseCheckpoint> resets =
        leases.all().stream()
            .filter(lease -> lease.remainingTtlSeconds() > 0)
            .limit(LeaseCheckpointer.MAX_CHECKPOINTS_PER_ENTRY)
            .map(lease -> LeaseCheckpoint.newBuilder().setID(lease.id()).build())
            .toList();
    if (resets.isEmpty()) {
      cleanTerm = term;
      inFlight.set(false);
      return;
    }
    var _ =
        proposer.propose(
            InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER,
            LeaseCheckpointRequest.newBuilder().addAllCheckpoints(resets).build(),
            _ -> inFlight.set(false));
  }
}

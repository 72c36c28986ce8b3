package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.leasepb.Lease;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Proposes lease checkpoints on the leader. A checkpoint records a lease's remaining TTL in the
/// Raft log (LEASE-81), or resets that record to 0 after a renewal (LEASE-54). Only one proposal is
/// in flight at a time. Checkpoints that become due meanwhile are batched into the next proposal.
public final class LeaseCheckpointer {
  static final long POLL_INTERVAL_NANOS = 500_000_000L;
  static final int MAX_CHECKPOINTS_PER_ENTRY = 1_000;

  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final Proposer proposer;
  private final BooleanSupplier allAccept;
  private final AtomicBoolean inFlight = new AtomicBoolean();

  /// @param allAccept whether every member, as the leader, would reset a checkpoint at a renewal
  public LeaseCheckpointer(
      Lessor lessor, LeadershipCheck leadership, Proposer proposer, BooleanSupplier allAccept) {
    this.lessor = lessor;
    this.leadership = leadership;
    this.proposer = proposer;
    this.allAccept = allAccept;
  }

  /// Starts a periodic task on `timers` that proposes the checkpoints that are due. A renewal that
  /// needs a checkpoint reset triggers the proposal without waiting for that task.
  public void start(Timers timers) {
    lessor.onResetDue(this::poll);
    timers.every(
        POLL_INTERVAL_NANOS,
        () -> {
          lessor.enableCheckpoints(allAccept.getAsBoolean());
          poll();
        });
  }

  void poll() {
    if (lessor.hasCheckpointsDue() && inFlight.compareAndSet(false, true)) {
      leadership.confirm(this::propose, () -> inFlight.set(false));
    }
  }

  private void propose() {
    long term = leadership.term();
    List<Lease> checkpoints = lessor.takeCheckpoints(MAX_CHECKPOINTS_PER_ENTRY);
    if (checkpoints.isEmpty()) {
      inFlight.set(false);
      if (lessor.hasResetsDue()) {
        poll();
      }
      return;
    }
    LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
    for (Lease lease : checkpoints) {
      request.addCheckpoints(
          LeaseCheckpoint.newBuilder()
              .setID(lease.getID())
              .setRemainingTTL(lease.getRemainingTTL()));
    }
    var _ =
        proposer.proposeAsLeader(
            InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER,
            request.build(),
            AuthInfo.NONE,
            term,
            result -> {
              boolean applied = !(result instanceof ApplyResult.Refused);
              lessor.checkpointsCompleted(checkpoints, applied);
              inFlight.set(false);
              if (applied
                  && (checkpoints.size() == MAX_CHECKPOINTS_PER_ENTRY || lessor.hasResetsDue())) {
                poll();
              }
            });
  }
}

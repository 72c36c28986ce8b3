package dev.etcdj.server.cluster.lease;

import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.server.consensus.propose.Proposer;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.statemachine.auth.AuthInfo;
import dev.etcdj.server.statemachine.state.ApplyResult;
import dev.etcdj.server.statemachine.state.Command;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// Has the log keep how much time is left of long leases, so that a new leader does not give them
/// their whole time again (LEASE-81). On the leader; one entry at a time.
public final class LeaseCheckpointer {
  private static final long LOOK_NANOS = 500_000_000L;
  private static final int MOST_PER_ENTRY = 1_000;

  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final Proposer proposer;
  private final AtomicBoolean underWay = new AtomicBoolean();

  public LeaseCheckpointer(Lessor lessor, LeadershipCheck leadership, Proposer proposer) {
    this.lessor = lessor;
    this.leadership = leadership;
    this.proposer = proposer;
  }

  /// Begins to look from `timers`.
  public void start(Timers timers) {
    timers.every(LOOK_NANOS, this::look);
  }

  void look() {
    if (lessor.hasCheckpointsDue() && underWay.compareAndSet(false, true)) {
      leadership.confirm(this::propose, () -> underWay.set(false));
    }
  }

  private void propose() {
    long term = leadership.term();
    List<Lease> remaining = lessor.takeCheckpoints(MOST_PER_ENTRY);
    if (remaining.isEmpty()) {
      underWay.set(false);
      return;
    }
    LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
    for (Lease lease : remaining) {
      request.addCheckpoints(
          LeaseCheckpoint.newBuilder()
              .setID(lease.getID())
              .setRemainingTTL(lease.getRemainingTTL()));
    }
    var _ =
        proposer.proposeAsLeader(
            new Command.LeaseCheckpoint(remaining),
            InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER,
            request.build().toByteArray(),
            AuthInfo.NONE,
            term,
            result -> {
              lessor.checkpointed(remaining);
              underWay.set(false);
              if (!(result instanceof ApplyResult.Refused)) {
                look();
              }
            });
  }
}

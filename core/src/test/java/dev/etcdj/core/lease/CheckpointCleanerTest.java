package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpoint;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees that an etcd leader keeps no checkpoint of an earlier leader. Source: LEASE-54,
/// LEASE-80.
class CheckpointCleanerTest {
  private static final long ETCD = 2;
  private static final long ETCD_J = 3;
  private static final int LEASES = 1_500;

  private final Machine machine = new Machine().bootstrap();

  @BeforeEach
  void grantLeasesWithCheckpoints() {
    machine.raft.answerReads = true;
    machine.raft.follow(ETCD_J, 2);
    new CheckpointCleaner(
            machine.leases, machine.raft, machine.reads, machine.proposer, id -> id == ETCD)
        .start(machine.timers);
    for (int id = 1; id <= LEASES; id++) {
      var _ =
          machine.proposer.propose(
              InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER,
              LeaseGrantRequest.newBuilder().setID(id).setTTL(301).build(),
              _ -> {});
      checkpoint(id);
    }
  }

  private void checkpoint(long id) {
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER,
            LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(id).setRemainingTTL(140))
                .build(),
            _ -> {});
    machine.run();
  }

  private long checkpointsAfterThreeSeconds() {
    for (int step = 0; step < 6; step++) {
      machine.advance(Machine.SECOND / 2);
      machine.run();
    }
    return machine.leases.all().stream().filter(lease -> lease.remainingTtlSeconds() > 0).count();
  }

  @Test
  void theCheckpointsAreResetWhenEtcdLeads() {
    assertEquals(LEASES, checkpointsAfterThreeSeconds());
    machine.raft.follow(ETCD, 3);
    assertEquals(0, checkpointsAfterThreeSeconds());
  }

  @Test
  void etcdsOwnCheckpointsLastUntilTheNextTerm() {
    machine.raft.follow(ETCD, 3);
    assertEquals(0, checkpointsAfterThreeSeconds());
    checkpoint(1);
    assertEquals(1, checkpointsAfterThreeSeconds());
    machine.raft.follow(ETCD, 4);
    assertEquals(0, checkpointsAfterThreeSeconds());
  }

  @Test
  void aLostResetIsRepeated() {
    machine.raft.follow(ETCD, 3);
    machine.raft.hold = true;
    assertEquals(LEASES, checkpointsAfterThreeSeconds());
    machine.raft.hold = false;
    machine.advance(10 * Machine.SECOND);
    assertEquals(0, checkpointsAfterThreeSeconds());
  }
}

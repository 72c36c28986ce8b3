package dev.etcdj.server.cluster.health;

import static dev.etcdj.server.cluster.health.HealthCluster.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.cluster.health.HealthCluster.Node;
import dev.etcdj.server.cluster.health.HealthCluster.Program;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Guarantee: members learn each other's state on one route. Leases get checkpoints only
/// while every member, also a learner, is known to reset them at a renewal (LEASE-54, LEASE-80).
///
/// Method: see [HealthCluster].
class PeerStatesTest {
  private final HealthCluster cluster = new HealthCluster(77, 50, 50, 50);
  private final Node one = cluster.node(1);
  private int status;

  private ByteBuffer query(long... fields) {
    ByteBuffer request = ByteBuffer.allocate(Long.BYTES * fields.length);
    Arrays.stream(fields).forEach(request::putLong);
    ByteBuffer[] response = new ByteBuffer[1];
    one.serve(
        MemberHealth.PATH,
        request.array(),
        (code, body) -> {
          status = code;
          response[0] = ByteBuffer.wrap(body);
        });
    return response[0];
  }

  private boolean allAcceptCheckpointsWith(Program learner) {
    cluster.node(4).program = learner;
    cluster.pass(10);
    return one.health.peers().allAcceptCheckpoints();
  }

  @Test
  void theLastWordOnCheckpointsStands() {
    assertFalse(allAcceptCheckpointsWith(Program.DOWN));
    assertTrue(allAcceptCheckpointsWith(Program.CURRENT));
    assertTrue(allAcceptCheckpointsWith(Program.DOWN));
    assertNull(one.health.peers().current(4));
    assertFalse(one.health.peers().isEtcd(4));
    assertFalse(allAcceptCheckpointsWith(Program.ETCD));
    assertFalse(allAcceptCheckpointsWith(Program.DOWN));
    assertTrue(one.health.peers().isEtcd(4));
  }

  @Test
  void fieldsOfALaterReleaseAreIgnored() {
    var state =
        new MemberState(
            Fitness.FULL, 1, 2, new MemberState.Disk(3, 4, 5), 6, true, MemberState.Kind.REPLICA);
    assertEquals(state, MemberState.decode(ByteBuffer.wrap(Arrays.copyOf(state.encode(), 99))));
  }

  @Test
  void theResponseBeginsWithTheFitnessAndTheAppliedIndex() {
    long applied = one.machine.applier.appliedIndex();
    ByteBuffer health = query(CLUSTER, 1, 2, 0, 0);
    assertEquals(0, health.getLong());
    assertEquals(applied, health.getLong());
  }

  @Test
  void aQueryForAnotherMemberOrClusterIsRefused() {
    query(CLUSTER, 2, 2, 0, 0);
    assertEquals(400, status);
    query(CLUSTER + 1, 1, 2, 0, 0);
    assertEquals(400, status);
  }
}

package dev.etcdj.server.cluster.health;

import static dev.etcdj.core.statemachine.apply.Machine.SECOND;
import static dev.etcdj.server.cluster.health.HealthCluster.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.server.cluster.health.HealthCluster.Node;
import dev.etcdj.server.cluster.health.HealthCluster.Program;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Guarantee: members learn each other's state on one route, and earlier releases still get it on
/// theirs. Short leases get checkpoints only while every member, also a learner, is known to reset
/// them at a renewal (LEASE-54, LEASE-80).
///
/// Method: see [HealthCluster].
class PeerStatesTest {
  private final HealthCluster cluster = new HealthCluster(77, 50, 50, 50);
  private final Node one = cluster.node(1);
  private int status;

  private ByteBuffer query(String path, long... fields) {
    ByteBuffer request = ByteBuffer.allocate(Long.BYTES * fields.length);
    Arrays.stream(fields).forEach(request::putLong);
    ByteBuffer[] response = new ByteBuffer[1];
    one.serve(
        "/members/" + path,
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
    assertFalse(allAcceptCheckpointsWith(Program.ETCD));
    assertFalse(allAcceptCheckpointsWith(Program.DOWN));
    assertFalse(allAcceptCheckpointsWith(Program.RELEASE_3));
  }

  @Test
  void fieldsOfALaterReleaseAreIgnored() {
    var state =
        new MemberState(
            Fitness.FULL, 1, 2, new MemberState.Disk(3, 4, 5), 6, true, MemberState.Kind.REPLICA);
    assertEquals(state, MemberState.decode(ByteBuffer.wrap(Arrays.copyOf(state.encode(), 99))));
  }

  @Test
  void earlierReleasesGetTheirResponses() {
    long applied = one.machine.applier.appliedIndex();
    assertEquals(Machine.INDEX_BYTES, query("index-share", CLUSTER, 1).getLong());
    assertEquals(1, query("lease-checkpoints", CLUSTER, 1).get());
    assertEquals(77, query("leader-priority", CLUSTER, 1, applied).get());
    ByteBuffer disk = query("disk", CLUSTER, 1, applied);
    assertEquals(77, disk.get());
    for (int fault = 0; fault < 3; fault++) {
      assertEquals(300 * SECOND, disk.getLong());
    }
    ByteBuffer health = query("health", CLUSTER, 1, 2, 0, 0);
    assertEquals(0, health.getLong());
    assertEquals(applied, health.getLong());
  }

  @Test
  void aMemberThatIsBehindOrHadAFaultTellsThemNoPriority() {
    long applied = one.machine.applier.appliedIndex();
    query("leader-priority", CLUSTER, 1, applied + 1);
    assertEquals(503, status);
    one.stalled = true;
    cluster.pass(2);
    one.stalled = false;
    cluster.pass(299);
    query("leader-priority", CLUSTER, 1, applied);
    assertEquals(503, status);
    cluster.pass(1);
    assertEquals(77, query("leader-priority", CLUSTER, 1, applied).get());
  }

  @Test
  void aQueryForAnotherMemberOrClusterIsRefused() {
    query("index-share", CLUSTER, 2);
    assertEquals(400, status);
    query("health", CLUSTER + 1, 1, 2, 0, 0);
    assertEquals(400, status);
  }
}

package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: the leader reserves memory before it lists a lease's keys for a follower (LEASE-90).
class LeaseRoutesTest {
  private final Machine machine = new Machine().bootstrap();
  private final Map<String, PeerCalls.Handler> routes = new HashMap<>();
  private byte[] lastBody = new byte[0];

  @BeforeEach
  void leadAndGrant() {
    var leadership = new LeadershipCheck(machine.raft, machine.reads);
    var committed = new CommittedWait(machine.raft, machine.appliedWaits, machine.timers);
    new LeaseRoutes(new LocalLeader(machine.lessor, leadership, committed, true))
        .addTo(routes::put);
    machine.raft.lead(2);
    machine.lessor.leadershipChanged(machine.raft.view());
    var _ = machine.raft.commitEmpty();
    machine.run();
    var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build();
    var _ = machine.proposer.propose(InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER, grant, _ -> {});
    machine.run();
  }

  @Test
  void theLeaderReservesMemoryBeforeItListsKeysForAFollower() throws Exception {
    machine.leases.attach(ByteString.copyFromUtf8("early"), 7);
    List<Runnable> waiting = new ArrayList<>();
    PeerCalls.ResponseCallback callback =
        new PeerCalls.ResponseCallback() {
          @Override
          public void reserve(long bytes, Runnable then) {
            assertEquals(LeaseStore.listingBytes(1, "early".length()), bytes);
            waiting.add(then);
          }

          @Override
          public void done(int status, byte[] body) {
            lastBody = body;
          }
        };
    routes.get(LeaseRoutes.INTERNAL).serve(LeaseMessages.timeToLiveRequest(7, true), callback);
    machine.leases.attach(ByteString.copyFromUtf8("late"), 7);
    waiting.getFirst().run();
    assertEquals(
        2, LeaseInternalResponse.parseFrom(lastBody).getLeaseTimeToLiveResponse().getKeysCount());
  }
}

package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks for how long a follower remembers that its leader refuses batches of keepalives.
class LeaderWithoutBatchesTest {
  private static final long LEADER = 2;

  private final Machine machine = new Machine().bootstrap();
  private final List<String> paths = new ArrayList<>();
  private final LeaseRenewals renewals =
      new LeaseRenewals(
          new LeaseRenewals.Limits(7 * Machine.SECOND, Machine.SECOND),
          new LocalLeader(
              machine.lessor,
              new LeadershipCheck(machine.raft, machine.reads),
              new CommittedWait(machine.raft, machine.appliedWaits, machine.timers),
              true),
          machine.raft,
          machine.membership,
          (_, path, _, _, response) -> {
            paths.add(path);
            response.done(404, new byte[0]);
          },
          machine.timers);

  @BeforeEach
  void learnTheRoute() {
    byte[] member =
        "{\"id\":2,\"peerURLs\":[\"http://two:2380\"]}".getBytes(StandardCharsets.UTF_8);
    ConfChange add = ConfChange.single(ConfChange.Kind.ADD_NODE, LEADER, 0, Bytes.wrap(member));
    machine.raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(add));
    machine.run();
    follow(LEADER, 3);
    assertEquals(List.of(LeaseRoutes.BATCH, LeaseRoutes.KEEP_ALIVE), pathsOfAKeepAlive());
  }

  private void follow(long leader, long term) {
    machine.raft.follow(leader, term);
    renewals.leaderChanged();
    machine.advance(Machine.SECOND);
  }

  private List<String> pathsOfAKeepAlive() {
    paths.clear();
    renewals.keepAlive(1, _ -> {});
    return paths;
  }

  @Test
  void theSameLeaderGetsNoBatchAfterAPartition() {
    follow(0, 3);
    follow(LEADER, 3);
    assertEquals(List.of(LeaseRoutes.KEEP_ALIVE), pathsOfAKeepAlive());
  }

  @Test
  void theLeaderOfANewTermMayRunAnotherProgram() {
    follow(LEADER, 4);
    assertEquals(List.of(LeaseRoutes.BATCH, LeaseRoutes.KEEP_ALIVE), pathsOfAKeepAlive());
  }
}

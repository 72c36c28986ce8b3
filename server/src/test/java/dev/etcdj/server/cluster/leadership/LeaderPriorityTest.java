package dev.etcdj.server.cluster.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.TransferReason;
import dev.etcdj.server.membership.FixedMembership;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.statemachine.apply.Machine;
import dev.etcdj.server.statemachine.apply.ScriptedRaft;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: leadership goes to the voter with the highest `--leader-priority`, and only if that
/// one can lead at once and has been well for a while; never back and forth.
///
/// Method: one leader among scripted members, no clock but the test's. `LeaderPriorityClusterTest`
/// shows the same with processes.
class LeaderPriorityTest {
  private static final long SECOND = Machine.SECOND;
  private static final long CLUSTER = 7;
  private static final long LEADER = 1;
  private static final long COMMITTED = 20;

  private final AtomicLong nanos = new AtomicLong(-5 * SECOND);
  private final Timers timers = new Timers(nanos::get, () -> {});
  private final ScriptedRaft raft = new ScriptedRaft();
  private final Machine machine = new Machine();
  private final DiskWatch disk =
      new DiskWatch(machine.space, raft::syncStallNanos, _ -> 0, SECOND, nanos::get);
  private final Map<Long, Long> connectedSince = new HashMap<>();
  private final Map<Long, Integer> priorities = new HashMap<>();
  private final Map<Long, Long> matches = new HashMap<>();
  private long applied = COMMITTED;

  /// What a member answers that has no priority: 404 as etcd does, 503 if it cannot lead, 0 for
  /// silence.
  private int otherwise = 404;

  private final class Others implements PeerCalls {
    @Override
    public void post(
        List<String> urls, String path, byte[] body, long timeoutNanos, Answer answer) {
      assertEquals(LeaderPriority.PATH, path);
      Integer priority = priorities.get(Long.parseLong(urls.getFirst()));
      if (priority == null) {
        answer.done(otherwise, new byte[0]);
      } else {
        answer.done(200, new byte[] {priority.byteValue()});
      }
    }
  }

  private static Member member(long id, boolean learner) {
    return new Member(id, "m" + id, List.of(String.valueOf(id)), List.of(), learner);
  }

  private LeaderPriority start(int own) {
    LeaderPriority priority =
        new LeaderPriority(
            own,
            raft,
            new FixedMembership(
                LEADER,
                CLUSTER,
                List.of(member(1, false), member(2, false), member(3, false), member(4, true)),
                Set.of()),
            id -> connectedSince.getOrDefault(id, 0L),
            () -> applied,
            disk::isTrusted,
            new Others(),
            nanos::get);
    priority.start(timers);
    return priority;
  }

  @BeforeEach
  void allAreWell() {
    raft.committed(COMMITTED);
    raft.matches = matches;
    for (long id = 2; id <= 4; id++) {
      connectedSince.put(id, nanos.get());
      matches.put(id, COMMITTED);
    }
  }

  private void pass(long seconds) {
    for (int i = 0; i < 10 * seconds; i++) {
      nanos.addAndGet(SECOND / 10);
      timers.doWork();
    }
  }

  @Test
  void theHighestPriorityLeads() {
    priorities.putAll(Map.of(2L, 60, 3L, 70, 4L, 100));
    start(50);
    pass(9);
    assertEquals(0, raft.transfers, "it has only begun to lead");
    pass(6);
    assertEquals(1, raft.transfers);
    assertEquals(3, raft.transferee, "a learner cannot lead");
    assertEquals(TransferReason.Kind.PRIORITY, raft.transferReason.kind());
  }

  @Test
  void amongEqualsNothingMoves() {
    priorities.putAll(Map.of(2L, 50, 3L, 0));
    start(50);
    pass(600);
    assertEquals(0, raft.transfers);
  }

  @Test
  void membersOfEtcdHaveTheDefault() {
    start(50);
    pass(60);
    assertEquals(0, raft.transfers);
    start(49);
    pass(15);
    assertEquals(1, raft.transfers);
  }

  @Test
  void whoCannotLeadOrDoesNotAnswerIsPassedOver() {
    otherwise = 503;
    start(0);
    pass(60);
    otherwise = 0;
    pass(60);
    assertEquals(0, raft.transfers);
  }

  @Test
  void whoIsBehindIsPassedOver() {
    priorities.putAll(Map.of(2L, 60, 3L, 100));
    matches.put(3L, COMMITTED - 1);
    start(50);
    pass(15);
    assertEquals(2, raft.transferee);
  }

  @Test
  void whoWasUnreachableLatelyIsPassedOver() {
    priorities.put(2L, 100);
    start(50);
    for (int flap = 0; flap < 20; flap++) {
      connectedSince.put(2L, nanos.get());
      pass(9);
    }
    connectedSince.remove(2L);
    pass(60);
    assertEquals(0, raft.transfers);
    connectedSince.put(2L, nanos.get());
    pass(15);
    assertEquals(1, raft.transfers);
  }

  /// Each hand-over holds writes up for a moment, and a preferred member may come and go.
  @Test
  void eachPauseIsTwiceAsLong() {
    priorities.put(2L, 100);
    start(50);
    pass(15);
    for (int times = 1; times <= 6; times++) {
      assertEquals(times, raft.transfers);
      raft.lead(times + 1);
      pass((10L << times) - 1);
      assertEquals(times, raft.transfers, "the pause after hand-over " + times);
      pass(7);
    }
    raft.follow(2, 20);
    pass(LeaderPriority.FORGET_NANOS / SECOND);
    raft.lead(21);
    pass(15);
    assertEquals(8, raft.transfers, "an hour later it begins anew");
  }

  @Test
  void aFollowerAsksNobody() {
    priorities.put(2L, 100);
    raft.follow(3, 2);
    start(50);
    pass(60);
    assertEquals(0, raft.transfers);
  }

  // ---- the answer -------------------------------------------------------------------------------

  private static byte[] question(long cluster, long member, long committed) {
    return ByteBuffer.allocate(24).putLong(cluster).putLong(member).putLong(committed).array();
  }

  private static int ask(LeaderPriority asked, byte[] question) {
    int[] answer = new int[1];
    asked.serve(question, (status, body) -> answer[0] = status == 200 ? body[0] : status);
    return answer[0];
  }

  @Test
  void aMemberTellsItsPriorityOnceItHasAppliedWhatIsCommitted() {
    LeaderPriority asked = start(77);
    assertEquals(77, ask(asked, question(CLUSTER, LEADER, COMMITTED)));
    assertEquals(503, ask(asked, question(CLUSTER, LEADER, COMMITTED + 1)));
    assertEquals(400, ask(asked, question(CLUSTER, 2, COMMITTED)));
    assertEquals(400, ask(asked, question(8, LEADER, COMMITTED)));
    assertEquals(400, ask(asked, new byte[0]));
  }

  /// Whoever has handed over because of its disk would get leadership back at once.
  @Test
  void aDiskThatWasInTroubleIsNotTrustedForFiveMinutes() {
    LeaderPriority asked = start(77);
    raft.syncStallNanos = 2 * SECOND;
    disk.look();
    raft.syncStallNanos = 0;
    disk.look();
    assertEquals(503, ask(asked, question(CLUSTER, LEADER, COMMITTED)));
    pass(299);
    assertEquals(503, ask(asked, question(CLUSTER, LEADER, COMMITTED)));
    pass(1);
    assertEquals(77, ask(asked, question(CLUSTER, LEADER, COMMITTED)));
  }
}

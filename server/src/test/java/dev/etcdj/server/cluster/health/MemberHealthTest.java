package dev.etcdj.server.cluster.health;

import static dev.etcdj.server.statemachine.apply.Machine.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.reflect.Reflection;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.server.cluster.leadership.DiskHandOver;
import dev.etcdj.server.cluster.leadership.DiskWatch;
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.membership.FixedMembership;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.statemachine.apply.Machine;
import dev.etcdj.server.statemachine.apply.ScriptedRaft;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that cannot serve sheds its clients exactly while another voter is better
/// off, and a member that is only busy never does.
///
/// Method: three state machines exchange their reports in virtual time.
class MemberHealthTest {
  private static final String FULL = "the disk is full";
  private static final List<Member> MEMBERS =
      Stream.of(1, 2, 3)
          .map(id -> new Member(id, "m" + id, List.of(String.valueOf(id)), List.of(), false))
          .toList();

  private enum Program {
    CURRENT,
    OLDER_RELEASE,
    ETCD,
    SILENT,
    DOWN
  }

  private long nanos;
  private int calls;
  private final Node one = new Node(1);
  private final Node two = new Node(2);
  private final Node three = new Node(3);
  private final List<Node> nodes = List.of(one, two, three);

  private final class Node {
    final int id;
    final MemoryBackend backend =
        new MemoryBackend(BackendOptions.of(() -> nanos, () -> {}).withCadence(100, 1));
    final Machine machine =
        new Machine(withCommitProgress(), new ScriptedRaft(), (_, _) -> {}, -1, () -> {}, () -> {})
            .bootstrap();
    final MemberHealth health;
    final DiskHandOver disks;
    final List<Boolean> announced = new ArrayList<>();
    Program program = Program.CURRENT;
    boolean stalled;
    long rowsWritten;

    Node(int id) {
      this.id = id;
      FixedMembership members = new FixedMembership(id, 7, MEMBERS, Set.of());
      PeerCalls peers =
          (urls, path, body, _, answer) ->
              node(Long.parseLong(urls.getFirst())).serve(path, body, answer);
      health =
          new MemberHealth(
              machine.faults,
              machine.raft,
              new MemberCalls(members, peers),
              other -> node(other).program == Program.DOWN ? 0 : 1,
              machine.nanos::get);
      health.onShedding(announced::add);
      health.start(machine.timers);
      disks =
          new DiskHandOver(
              new DiskWatch(
                  machine.space, machine.raft::syncStallNanos, _ -> 0, SECOND, () -> nanos),
              new DiskHandOver.Self(50, () -> 0, () -> false),
              machine.raft,
              members,
              health,
              peers,
              SECOND,
              () -> nanos);
    }

    /// A commit in memory takes no time, so the test says how far it has come.
    private Backend withCommitProgress() {
      return Reflection.newProxy(
          Backend.class,
          (_, method, arguments) ->
              method.getName().equals("commitProgress")
                  ? rowsWritten
                  : method.invoke(backend, arguments));
    }

    void serve(String path, byte[] body, PeerCalls.Answer answer) {
      calls++;
      if (program == Program.CURRENT) {
        health.serve(body, answer);
      } else if (program == Program.OLDER_RELEASE && path.equals(DiskHandOver.PATH)) {
        disks.serve(body, answer);
      } else {
        answer.done(program == Program.SILENT ? 0 : 404, new byte[0]);
      }
    }

    void fillMemtables() {
      while (backend.hasRoom()) {
        WriteBatch batch = backend.begin();
        batch.put(Bucket.META, new byte[1], new byte[1]);
        batch.publish();
      }
    }
  }

  private Node node(long id) {
    return nodes.get((int) id - 1);
  }

  private void step(long byNanos) {
    nanos += byNanos;
    for (Node node : nodes) {
      ScriptedRaft raft = node.machine.raft;
      raft.syncStallNanos = node.stalled ? raft.syncStallNanos + byNanos : 0;
      if (node.program == Program.CURRENT) {
        node.machine.advance(byNanos);
      }
    }
  }

  /// Lets time pass, and returns the members that shed their clients then.
  private List<Integer> sheddingAfter(int seconds) {
    for (long passed = 0; passed < seconds * SECOND; passed += MemberHealth.PERIOD_NANOS) {
      step(MemberHealth.PERIOD_NANOS);
    }
    return nodes.stream().filter(node -> node.health.shedsClients()).map(node -> node.id).toList();
  }

  @Test
  void healthyMembersSendNothing() {
    assertEquals(List.of(), sheddingAfter(10));
    assertEquals(0, calls);
  }

  @Test
  void aFullMemberShedsAtOnceAndUntilItHasCaughtUp() {
    one.machine.logShortage = FULL;
    one.health.refresh();
    assertEquals(List.of(1), sheddingAfter(0));
    assertFalse(two.health.canServe(1));
    two.machine.raft.commitEmpty();
    two.machine.run();
    assertEquals(List.of(1), sheddingAfter(10));

    one.machine.logShortage = null;
    assertEquals(List.of(1), sheddingAfter(10));
    one.machine.raft.commitEmpty();
    one.machine.run();
    assertEquals(List.of(), sheddingAfter(2));
    assertNull(one.health.reason());
    assertTrue(two.health.canServe(1));
    assertFalse(one.announced.getLast());
  }

  @Test
  void membersThatAreAllFullKeepTheirClients() {
    nodes.forEach(node -> node.machine.logShortage = FULL);
    assertEquals(List.of(), sheddingAfter(10));
    nodes.forEach(node -> assertEquals(List.of(), node.announced));
    assertEquals("the WAL has no room: " + FULL, one.health.reason());

    one.stalled = true;
    assertEquals(List.of(1), sheddingAfter(2), "the others can still read");
    three.machine.logShortage = null;
    assertEquals(List.of(1, 2), sheddingAfter(1));
  }

  @Test
  void membersThatStallTogetherKeepTheirClients() {
    one.stalled = true;
    assertEquals(List.of(), sheddingAfter(1));
    nodes.forEach(node -> node.stalled = true);
    assertEquals(List.of(), sheddingAfter(10));
    nodes.forEach(node -> assertEquals(List.of(), node.announced));
    assertTrue(one.health.isBlocked());
  }

  @Test
  void aStallThatComesAndGoesDoesNotDrawClientsBack() {
    for (int round = 0; round < 5; round++) {
      one.stalled = true;
      assertEquals(List.of(1), sheddingAfter(3));
      one.stalled = false;
      assertEquals(List.of(1), sheddingAfter(1));
    }
    assertFalse(one.announced.contains(false));
    assertEquals(List.of(), sheddingAfter(2));
  }

  @Test
  void aBusyStoreIsNoFaultButAStalledOneIs() {
    one.machine.raft.committed(1_000_000);
    for (int commit = 0; commit < 10; commit++) {
      one.fillMemtables();
      assertEquals(List.of(), sheddingAfter(1));
      assertTrue(one.backend.doWork());
    }
    one.fillMemtables();
    assertEquals(List.of(1), sheddingAfter(2));
    assertEquals("the disk of the store does not respond", one.health.reason());
  }

  @Test
  void aSlowCommitThatProgressesIsNoStall() {
    one.fillMemtables();
    for (int second = 0; second < 10; second++) {
      one.rowsWritten++;
      assertEquals(List.of(), sheddingAfter(1));
    }
    assertEquals(List.of(1), sheddingAfter(2));
  }

  @Test
  void aWaitDuringWhichTheProcessDidNotRunIsNoStall() {
    one.stalled = true;
    step(10 * SECOND);
    step(3 * SECOND);
    assertEquals(List.of(), sheddingAfter(1));
  }

  @Test
  void aMemberShedsWhileItFailsToStoreSnapshots() {
    for (int attempt = 0; attempt < 10; attempt++) {
      one.machine.faults.snapshotBegan(one.machine.applier.appliedIndex() + 1);
      one.machine.faults.snapshotEnded();
      assertEquals(List.of(1), sheddingAfter(2));
    }
    one.machine.raft.commitEmpty();
    one.machine.run();
    assertEquals(List.of(), sheddingAfter(0));
  }

  @Test
  void aVoterThatIsDownSilentOrWithoutALeaderIsNoBetter() {
    one.machine.logShortage = FULL;
    three.program = Program.DOWN;
    assertEquals(List.of(1), sheddingAfter(10));
    two.program = Program.SILENT;
    assertEquals(List.of(1), sheddingAfter(1));
    assertEquals(List.of(), sheddingAfter(4));
    two.program = Program.CURRENT;
    two.machine.raft.follow(0, 2);
    assertEquals(List.of(1), sheddingAfter(1), "an election changes nothing");
    assertEquals(List.of(), sheddingAfter(4));
  }

  @Test
  void etcdIsBetterAndAnOlderReleaseIsUnlessItIsFull() {
    one.machine.logShortage = FULL;
    two.program = Program.OLDER_RELEASE;
    three.program = Program.DOWN;
    assertEquals(List.of(1), sheddingAfter(10));
    two.machine.logShortage = FULL;
    assertEquals(List.of(), sheddingAfter(1));
    three.program = Program.ETCD;
    assertEquals(List.of(1), sheddingAfter(1));
  }
}

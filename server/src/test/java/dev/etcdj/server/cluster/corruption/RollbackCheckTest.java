package dev.etcdj.server.cluster.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.FixedMembership;
import dev.etcdj.core.membership.Member;
import dev.etcdj.server.durable.Watermarks;
import dev.etcdj.wal.io.MemoryFileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a member whose log ends below what it once told another member ends, also after all
/// have restarted and in whatever order they start; one that was only away does not.
///
/// Method: the checks of members 1 and 2 call each other directly; member 3 is one of etcd's.
/// `LostDataTest` shows the same with processes, the simulation that nobody is accused wrongly.
class RollbackCheckTest {
  private static final long CLUSTER = 7;
  private static final long ETCD = 3;

  private final MemoryFileStore files = new MemoryFileStore();
  private final Map<Long, Node> running = new HashMap<>();
  private final List<String> called = new ArrayList<>();
  private long nanos = -RollbackCheck.PERIOD_NANOS;
  private long responseNanos;

  /// As the next node that starts knows them.
  private List<Member> members = List.of(member(1), member(2), member(ETCD));

  private List<String> listed = List.of();

  private final class Node {
    private final Timers timers = new Timers(() -> nanos, () -> {});
    private final List<Throwable> ends = new ArrayList<>();
    private final List<Long> learnersAhead = new ArrayList<>();
    private final RollbackCheck check;
    private final Optional<String> refusal;
    private long applied;

    /// Its store is behind its log, as after a crash.
    Node(long id, long lastIndex) {
      this(id, lastIndex, CLUSTER, Set.of());
    }

    Node(long id, long lastIndex, long cluster, Set<Long> removed) {
      Watermarks watermarks = Watermarks.read(files, Path.of("/m" + id));
      applied = lastIndex / 2;
      check =
          new RollbackCheck(
              new FixedMembership(id, cluster, members, removed),
              lastIndex,
              () -> applied,
              watermarks,
              watermarks::save,
              RollbackCheckTest.this::post,
              () -> nanos);
      running.put(id, this);
      refusal = check.ask(listed).join().map(Throwable::getMessage);
      check.start(timers, ends::add, learnersAhead::add);
    }
  }

  private static Member member(long id) {
    return new Member(id, "m" + id, List.of(String.valueOf(id)), List.of(), false);
  }

  private void post(
      List<String> urls,
      String path,
      byte[] body,
      long timeout,
      PeerCalls.ResponseCallback answer) {
    assertEquals(RollbackCheck.PATH, path);
    String url = urls.getFirst();
    called.add(url);
    Node to = running.get(Long.parseLong(url));
    if (to != null) {
      to.check.serve(
          body, timeout < responseNanos ? (_, _) -> answer.done(0, new byte[0]) : answer);
    } else {
      answer.done(Long.parseLong(url) == ETCD ? 404 : 0, new byte[0]);
    }
  }

  private void periodPasses() {
    nanos += RollbackCheck.PERIOD_NANOS;
    running.values().forEach(node -> node.timers.doWork());
  }

  @BeforeEach
  void bothHaveAppliedAHundredEntriesAndEnded() {
    new Node(1, 0).applied = 100;
    new Node(2, 0).applied = 100;
    periodPasses();
    running.clear();
  }

  @Test
  void anOlderCopyIsRefusedByAMemberThatRuns() {
    Node witness = new Node(2, 100);
    assertEquals(
        Optional.of(
            "member 2 knows that this member had applied index 100, but its log ended at 99: the data directory is an older copy, or its disk has lost writes"),
        new Node(1, 99).refusal);
    assertEquals(List.of(), witness.ends);
  }

  @Test
  void alsoWhenTheResponseTakesTwoSeconds() {
    var _ = new Node(2, 100);
    responseNanos = 2_000_000_000L;
    assertEquals(Optional.of(true), new Node(1, 99).refusal.map(why -> why.contains("older copy")));
  }

  @Test
  void anOlderCopyThatStartsFirstEndsBeforeTheNextMemberHasStarted() {
    Node older = new Node(1, 99);
    assertEquals(Optional.empty(), older.refusal);
    assertEquals(Optional.empty(), new Node(2, 100).refusal);
    assertEquals(1, older.ends.size());
  }

  @Test
  void aCopyFromBeforeTheOthersJoinedIsRefusedByAListedPeer() {
    var _ = new Node(2, 100);
    RollbackCheck alone =
        new RollbackCheck(
            new FixedMembership(1, CLUSTER, List.of(member(1)), Set.of()),
            5,
            () -> 5,
            Watermarks.read(files, Path.of("/copy")),
            () -> {},
            this::post,
            () -> nanos);
    assertEquals(Optional.empty(), alone.ask().join());
    assertTrue(alone.ask(List.of("2")).join().isPresent());
  }

  @Test
  void alsoByAListedPeerThatStartsLater() {
    List<Member> all = members;
    members = List.of(member(1));
    listed = List.of("2");
    Node alone = new Node(1, 5);
    members = all;
    var _ = new Node(2, 100);
    assertEquals(1, alone.ends.size());
  }

  @Test
  void aStrangerIsNoWitness() {
    var _ = new Node(2, 100);
    members = List.of(member(1), member(ETCD));
    Node restored = new Node(1, 5);
    running.get(2L).applied = 200;
    periodPasses();
    assertEquals(List.of(), restored.ends);
    assertEquals(List.of(), restored.learnersAhead);
  }

  @Test
  void aLearnerIsNoWitnessButIsReported() {
    members = List.of(member(1), new Member(2, "m2", List.of("2"), List.of(), true));
    var _ = new Node(2, 100);
    Node voter = new Node(1, 99);
    periodPasses();
    assertEquals(Optional.empty(), voter.refusal);
    assertEquals(List.of(), voter.ends);
    assertEquals(Set.of(2L), Set.copyOf(voter.learnersAhead));
  }

  @Test
  void itIsRefusedAgainAtEachStart() {
    var _ = new Node(2, 100);
    assertTrue(new Node(1, 99).refusal.isPresent());
    assertTrue(new Node(1, 99).refusal.isPresent());
  }

  @Test
  void aWitnessThatWasCutOffIsAskedAgain() {
    Node witness = new Node(2, 100);
    running.clear();
    Node older = new Node(1, 99);
    running.put(2L, witness);
    nanos += RollbackCheck.PERIOD_NANOS;
    assertTrue(older.timers.doWork());
    assertEquals(1, older.ends.size());
  }

  @Test
  void aMemberThatWasAwayCatchesUp() {
    new Node(2, 100).applied = 500;
    periodPasses();
    Node late = new Node(1, 100);
    late.applied = 500;
    periodPasses();
    periodPasses();
    assertEquals(Optional.empty(), late.refusal);
    assertEquals(List.of(), late.ends);
  }

  @Test
  void aMemberThatWasRestoredTooEarlyDoesNotAccuseThoseThatFollow() throws Exception {
    var _ = new Node(2, 100);
    files.delete(Path.of("/m1/watermarks"));
    assertTrue(new Node(1, 3).refusal.isPresent());

    running.clear();
    files.delete(Path.of("/m2/watermarks"));
    assertEquals(Optional.empty(), new Node(1, 3).refusal);
    assertEquals(Optional.empty(), new Node(2, 3).refusal);
  }

  @Test
  void anotherClusterIsNoWitness() {
    var _ = new Node(2, 100, CLUSTER + 1, Set.of());
    assertEquals(Optional.empty(), new Node(1, 99).refusal);
  }

  @Test
  void aRemovedMemberIsNoWitness() {
    Node forced = new Node(1, 99, CLUSTER, Set.of(2L));
    var _ = new Node(2, 100);
    assertEquals(List.of(), forced.ends);
  }

  @Test
  void anIdleClusterAsksOnlyEtcdAndThatSeldom() {
    new Node(1, 100).applied = 100;
    new Node(2, 100).applied = 100;
    called.clear();
    for (long at = 1; at < RollbackCheck.REFUSED_PAUSE_NANOS / RollbackCheck.PERIOD_NANOS; at++) {
      periodPasses();
    }
    assertEquals(List.of(), called);
    periodPasses();
    assertEquals(List.of("3", "3"), called);
  }

  @Test
  void whatIsNoReportIsRefused() {
    List<Integer> statuses = new ArrayList<>();
    Node node = new Node(1, 100);
    node.check.serve(new byte[39], (status, _) -> statuses.add(status));
    node.check.serve(new byte[40], (status, _) -> statuses.add(status));
    assertEquals(List.of(400, 400), statuses);
    assertFalse(node.refusal.isPresent());
  }
}

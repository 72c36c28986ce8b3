package dev.etcdj.server.cluster.reconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a leader is removed under another leader where there is one to be had.
class SuccessionTest {
  private static final long PATIENCE_NANOS = 2 * Machine.SECOND;
  private static final long OTHER = 7;

  private final Machine machine = new Machine().bootstrap();
  private final List<String> told = new ArrayList<>();
  private long appliedTerm = 1;
  private long tieBreaker;
  private final Succession succession =
      new Succession(
          machine.raft,
          machine.membership,
          id -> id != tieBreaker,
          machine.timers,
          () -> appliedTerm,
          PATIENCE_NANOS,
          machine.nanos::get);

  private void remove(long id) {
    succession.settle(id, () -> told.add("removed under " + machine.raft.view().leader()));
  }

  private void addAnother() {
    new ChangesFixture(machine).memberChanges().add(List.of("http://a:1"), false, _ -> {});
    machine.run();
  }

  @Test
  void whoeverDoesNotLeadIsRemovedAtOnce() {
    addAnother();
    remove(OTHER);
    assertEquals(1, told.size());
    assertEquals(0, machine.raft.transfers);
  }

  @Test
  void nobodyIsWaitedForWhereTheLeaderIsAlone() {
    remove(ScriptedRaft.SELF);
    assertEquals(1, told.size());
  }

  @Test
  void theLeaderHandsOverFirst() {
    addAnother();
    remove(ScriptedRaft.SELF);
    assertEquals(1, machine.raft.transfers);
    machine.advance(Machine.SECOND / 10);
    machine.raft.follow(0, 2);
    machine.advance(Machine.SECOND / 10);
    assertEquals(List.of(), told);
    machine.raft.follow(OTHER, 2);
    machine.advance(Machine.SECOND / 10);
    assertEquals(List.of(), told, "a leader that has applied nothing yet refuses it");
    appliedTerm = 2;
    machine.advance(Machine.SECOND / 10);
    assertEquals(List.of("removed under " + OTHER), told);
  }

  @Test
  void aFollowerAsksForTheLeadItself() {
    addAnother();
    machine.raft.follow(OTHER, 2);
    remove(OTHER);
    assertEquals(ScriptedRaft.SELF, machine.raft.transferee);
    machine.raft.lead(3);
    appliedTerm = 3;
    machine.advance(Machine.SECOND / 10);
    assertEquals(List.of("removed under " + ScriptedRaft.SELF), told);
  }

  @Test
  void aTieBreakerAsksThatAnotherVoterLeads() {
    addAnother();
    tieBreaker = ScriptedRaft.SELF;
    machine.raft.follow(OTHER, 2);
    remove(OTHER);
    assertNotEquals(ScriptedRaft.SELF, machine.raft.transferee);
    assertEquals(
        List.of("http://a:1"), machine.membership.member(machine.raft.transferee).peerUrls());
  }

  @Test
  void withoutASuccessorTheLeaderIsRemovedAllTheSame() {
    addAnother();
    remove(ScriptedRaft.SELF);
    machine.advance(PATIENCE_NANOS - 1);
    assertEquals(0, told.size());
    machine.advance(Machine.SECOND);
    assertEquals(1, told.size());
  }
}

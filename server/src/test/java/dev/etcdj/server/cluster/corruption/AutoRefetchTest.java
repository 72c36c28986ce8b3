package dev.etcdj.server.cluster.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A member with a CORRUPT alarm ends to fetch everything anew only when the others can do without
/// it, and not again and again. `AutoRefetchProcessTest` shows the whole repair.
class AutoRefetchTest {
  private final Machine machine = new Machine().bootstrap();
  private final ScriptedRaft raft = machine.raft;
  private long unreachable;
  private boolean ended;

  @BeforeEach
  void addTwoVoters() {
    for (long id = 2; id <= 3; id++) {
      ConfChange add = ConfChange.single(ConfChange.Kind.ADD_NODE, id, 0, Bytes.EMPTY);
      raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(add));
    }
    accuse(ScriptedRaft.SELF);
  }

  private void accuse(long id) {
    new CorruptAlarm(machine.proposer).accept(id);
    machine.run();
  }

  private AutoRefetch started(boolean refetched) {
    return new AutoRefetch(
        raft,
        machine.membership,
        machine.alarms,
        machine.proposer,
        id -> id == unreachable ? 0 : 1,
        refetched,
        _ -> ended = true);
  }

  @Test
  void aLeaderHandsOverFirst() {
    started(false).look();
    assertEquals(1, raft.transfers);
    assertFalse(ended);
    raft.follow(2, 5);
    started(false).look();
    assertTrue(ended);
  }

  @Test
  void aLeaderAsksOnlyHealthyVotersAndLessAndLessOften() {
    for (long id = 4; id <= 5; id++) {
      ConfChange add = ConfChange.single(ConfChange.Kind.ADD_NODE, id, 0, Bytes.EMPTY);
      raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(add));
    }
    accuse(2);
    AutoRefetch auto = started(false);
    Set<Long> asked = new HashSet<>();
    for (int look = 0; look < 240; look++) {
      auto.look();
      asked.add(raft.transferee);
    }
    assertEquals(Set.of(3L, 4L, 5L), asked);
    assertEquals(5, raft.transfers, "in a minute");
  }

  @Test
  void nothingHappensWhenAllMembersAreCorrupt() {
    accuse(2);
    accuse(3);
    started(false).look();
    raft.follow(2, 5);
    started(false).look();
    assertEquals(0, raft.transfers);
    assertFalse(ended);
  }

  @Test
  void itStaysWhileTheMajorityNeedsIt() {
    raft.follow(2, 5);
    unreachable = 3;
    started(false).look();
    assertFalse(ended);
  }

  @Test
  void itStaysWhenNobodyIsKnownToBeRight() {
    accuse(0);
    raft.follow(2, 5);
    started(false).look();
    assertFalse(ended);
  }

  @Test
  void theOldAlarmIsDisarmedAndANewOneWaits() {
    AutoRefetch auto = started(true);
    auto.look();
    machine.run();
    assertFalse(machine.alarms.corrupt());
    auto.look();
    accuse(ScriptedRaft.SELF);
    raft.follow(2, 5);
    for (int look = 3; look < AutoRefetch.LOOKS_BETWEEN_REFETCHES; look++) {
      auto.look();
    }
    assertFalse(ended);
    auto.look();
    assertTrue(ended);
  }
}

package dev.etcdj.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChange.Kind;
import dev.etcdj.raft.confchange.ConfChange.Single;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.message.ReadConfirmation;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a follower's request replaces the heartbeat round exactly when it and the leader are
/// a quorum in the same term.
///
/// Method: node 1 leads in term 2. Source: ADR 35.
class FollowerReadTest {
  private static final long TERM = 2;

  @ParameterizedTest
  @CsvSource({"2, FOLLOWER", "3, FOLLOWER", "4, QUORUM", "5, QUORUM"})
  void theTwoMustBeAQuorum(int voters, ReadConfirmation expected) {
    assertEquals(List.of(expected), cluster(voters).read(2));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, TERM - 1, TERM + 1})
  void aRequestOfAnotherTermNeedsHeartbeats(long ackTerm) {
    TestNet net = cluster(3);
    net.node(1).step(new Message.ReadIndex(2, 1, 0, Bytes.EMPTY, ackTerm));
    assertEquals(
        List.of(Message.Heartbeat.class, Message.Heartbeat.class),
        net.takeMessages(1).stream().map(Object::getClass).toList());
  }

  @ParameterizedTest
  @CsvSource({"ADD_LEARNER_NODE, 2", "REMOVE_NODE, 1"})
  void onlyVotersCount(Kind kind, long changed) {
    TestNet net = cluster(4);
    net.node(1).applyConfChange(ConfChange.single(kind, changed, 0, Bytes.EMPTY));
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(2));
  }

  @Test
  void bothHalvesOfAJointConfigurationCount() {
    TestNet net = cluster(3);
    List<Single> swap = List.of(new Single(Kind.REMOVE_NODE, 3), new Single(Kind.ADD_NODE, 4));
    net.cut(4);
    net.node(1)
        .applyConfChange(
            new ConfChange(
                EntryType.CONF_CHANGE_V2, ConfChange.Transition.AUTO, swap, 0, Bytes.EMPTY));
    assertEquals(List.of(ReadConfirmation.FOLLOWER), net.read(2));
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(3));
  }

  @Test
  void aLateRequestConfirmsNoOtherRead() {
    TestNet net = cluster(3);
    net.cut(1);
    assertEquals(List.of(), net.read(1));
    net.node(1).step(new Message.ReadIndex(2, 1, 0, Bytes.EMPTY, TERM));
    assertTrue(net.synchronous(1).ready().readStates().isEmpty());
  }

  @Test
  void aFollowerStatesItsTermOnlyForItself() {
    TestNet net = cluster(3);
    net.node(2).readIndex(Bytes.EMPTY);
    net.node(2).step(new Message.ReadIndex(3, 2, 0, Bytes.EMPTY, TERM - 1));
    assertEquals(
        List.of(
            new Message.ReadIndex(2, 1, 0, Bytes.EMPTY, TERM),
            new Message.ReadIndex(3, 1, 0, Bytes.EMPTY, 0)),
        net.takeMessages(2));
  }

  private static TestNet cluster(int voters) {
    long[][] logs = new long[voters][0];
    logs[0] = new long[] {TERM - 1};
    TestNet net = TestNet.withLogs(logs);
    net.node(1).campaign();
    net.settle();
    return net;
  }
}

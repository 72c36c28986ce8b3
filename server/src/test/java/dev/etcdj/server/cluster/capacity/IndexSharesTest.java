package dev.etcdj.server.cluster.capacity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.MemberHealth;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a full key index raises NOSPACE if, and only if, the voters with more memory are no
/// quorum (KV-120). Method: a state machine with two other voters, whose answers are scripted. Its
/// share holds 4 of the keys used here, and it exits above 8.
class IndexSharesTest {
  private static final Consumer<PeerCalls.ResponseCallback> ETCD =
      answer -> answer.done(404, new byte[0]);
  private static final Consumer<PeerCalls.ResponseCallback> DOWN =
      answer -> answer.done(0, new byte[0]);

  private final Machine machine = new Machine().bootstrap();
  private final Map<String, Consumer<PeerCalls.ResponseCallback>> peers = new HashMap<>();
  private final List<ApplyResult> results = new ArrayList<>();
  private final MemberHealth health =
      new MemberHealth(
          HealthCluster.faultsOf(machine),
          new MemberHealth.Self(50, true, () -> false),
          machine.raft,
          new MemberCalls(
              machine.membership,
              (urls, _, _, _, answer) -> peers.getOrDefault(urls.getFirst(), DOWN).accept(answer)),
          _ -> 1,
          machine.nanos::get);
  private final IndexShares shares =
      new IndexShares(machine.space.index(), machine.membership, health.peers());

  private static Consumer<PeerCalls.ResponseCallback> share(long bytes) {
    return answer -> answer.done(200, ByteBuffer.allocate(72).putLong(48, bytes).array());
  }

  @BeforeEach
  void threeVoters() {
    for (long id = 2; id <= 3; id++) {
      Member member = new Member(id, "", List.of("http://peer:" + id), List.of(), false);
      byte[] context = MemberJson.encodeContext(new MemberJson.Context(member, false));
      ConfChange add = ConfChange.single(ConfChange.Kind.ADD_NODE, id, 0, Bytes.wrap(context));
      machine.raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(add));
    }
    machine.run();
    health.start(machine.timers);
    shares.start(machine.timers);
  }

  private void others(
      Consumer<PeerCalls.ResponseCallback> second, Consumer<PeerCalls.ResponseCallback> third) {
    peers.putAll(Map.of("http://peer:2", second, "http://peer:3", third));
  }

  private void waitSeconds(int seconds) {
    for (int i = 0; i < 2 * seconds; i++) {
      machine.advance(MemberHealth.PERIOD_NANOS);
    }
  }

  /// Commits puts without asking for space, as if other members had proposed them.
  private void growTo(int keys) {
    while (results.size() < keys) {
      put();
      waitSeconds(1);
    }
  }

  private void put() {
    // Each key takes 1 MiB of the heap.
    ByteString key = ByteString.copyFromUtf8(results.size() + "k".repeat(1_000_000));
    PutRequest put = PutRequest.newBuilder().setKey(key).build();
    var _ = machine.proposer.propose(InternalRaftRequest.PUT_FIELD_NUMBER, put, results::add);
    machine.run();
  }

  private boolean hasAlarm() {
    machine.run();
    return machine.alarms.isActive(ScriptedRaft.SELF, AlarmType.NOSPACE);
  }

  @Test
  void aMemberThatIsShortAloneServesAndThenExitsNamingTheLimit() {
    others(ETCD, share(1 << 30));
    growTo(7);
    assertTrue(machine.space.allows(1));
    assertFalse(results.getLast() instanceof ApplyResult.Refused);
    assertFalse(hasAlarm());
    String said = assertThrows(StorageException.class, () -> growTo(8)).getMessage();
    assertTrue(said.contains("needs --memory-limit=192MiB"), said);
  }

  @Test
  void theAlarmComesWhenASecondVoterIsShort() {
    others(ETCD, share(6 << 20));
    growTo(6);
    assertFalse(machine.space.allows(1));
    assertFalse(hasAlarm());
    growTo(7);
    assertInstanceOf(ApplyResult.Refused.class, results.getLast());
    assertTrue(hasAlarm());
  }

  @Test
  void anAbsentVoterCausesTheAlarmOnlyBeforeThisMemberWouldExit() {
    others(ETCD, ETCD);
    growTo(4);
    others(ETCD, DOWN);
    waitSeconds(60);
    growTo(6);
    assertFalse(hasAlarm());
    growTo(7);
    assertTrue(hasAlarm());
  }

  @Test
  void withoutAnswersOwnClientsAreRefusedAndNoAlarmIsRaised() {
    growTo(5);
    assertFalse(machine.space.allows(1));
    machine.space.refuse(1, () -> {});
    assertFalse(hasAlarm());
    others(ETCD, ETCD);
    waitSeconds(2);
    assertTrue(machine.space.allows(1));
  }

  /// A member that restarts far behind applies much before anybody has responded.
  private void growAtOnceTo(int keys) {
    while (results.size() < keys) {
      put();
    }
  }

  @Test
  void atTheSizeOfTheExitNothingIsAppliedUntilTheOthersAnswer() {
    growAtOnceTo(8);
    put();
    assertEquals(8, results.size());
    others(ETCD, ETCD);
    waitSeconds(1);
    assertThrows(StorageException.class, machine::run);
  }

  @Test
  void orUntilTheyCountAsAbsent() {
    growAtOnceTo(8);
    waitSeconds(9);
    assertFalse(machine.space.mayApply());
    waitSeconds(1);
    assertTrue(machine.space.mayApply());
  }
}

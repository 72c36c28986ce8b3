package dev.etcdj.server.cluster.reconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.peer.PeerClient;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantee: changes of the members come through the log with etcd's ids and refusals, and a
/// promotion is decided by the leader alone. Method: the real state machine over a raft that says
/// what the test tells it to. Source: cluster.md CLUS-2, CLUS-70, CLUS-100..103.
class MemberChangesTest {
  private final Machine machine = new Machine().bootstrap();
  private final ChangesFixture fixture = new ChangesFixture(machine);
  private final MemberChanges changes = fixture.memberChanges();
  private final List<ApplyResult> results = new ArrayList<>();

  private Member learner() {
    changes.add(List.of("http://l:1"), true, results::add);
    machine.run();
    results.clear();
    return machine.membership.members().stream().filter(Member::learner).findFirst().orElseThrow();
  }

  private String refusal() {
    machine.run();
    return ((ApplyResult.Refused) results.removeLast()).error().text();
  }

  private static PeerClient.Response answer(int status, String text) {
    return new PeerClient.Response(
        status, EmptyHttpHeaders.INSTANCE, text.getBytes(StandardCharsets.UTF_8));
  }

  /// CLUS-2: `printf 'http://a:1http://b:11700000000' | sha1sum`.
  @Test
  void aNewMemberHasAnIdOfUrlsAndTime() {
    changes.add(List.of("http://a:1", "http://b:1"), false, results::add);
    machine.run();
    Member added =
        new Member(0x7b97771442acae57L, "", List.of("http://a:1", "http://b:1"), List.of(), false);
    assertEquals(added, machine.membership.member(added.id()));
    assertEquals(List.of(new ApplyResult.Members(machine.membership.members())), results);
  }

  /// CLUS-63: else raft would drop the next change without a word.
  @Test
  void raftKnowsThatAChangeIsAppliedBeforeItIsAnswered() {
    List<String> told = new ArrayList<>();
    machine.raft.applyLoop =
        task ->
            task instanceof ApplyTask.Entries(var entries, var times, _)
                && machine.loop.offer(
                    new ApplyTask.Entries(entries, times, () -> told.add("raft")));
    changes.add(List.of("http://a:1"), false, _ -> told.add("client"));
    machine.run();
    assertEquals(List.of("raft", "client"), told);
  }

  /// CLUS-61, as testing/conformance/differences.md has it.
  @Test
  void aChangeThatIsLostTimesOut() {
    machine.history.changed(machine.raft.view());
    machine.raft.hold = true;
    changes.add(List.of("http://a:1"), false, results::add);
    machine.advance(6 * Machine.SECOND);
    assertEquals(List.of(), results);
    machine.advance(2 * Machine.SECOND);
    assertEquals("etcdserver: request timed out", refusal());
  }

  @Test
  void whatCouldCostTheMajorityIsNotProposed() {
    int entries = machine.raft.log.size();
    EtcdException refusal =
        assertThrows(EtcdException.class, () -> changes.remove(ScriptedRaft.SELF, results::add));
    assertEquals(RpcError.MEMBER_NOT_ENOUGH_STARTED.text(), refusal.text());
    assertEquals(entries, machine.raft.log.size());
  }

  @Test
  void aLeadersRemovalIsJudgedAgainAfterTheHandOver() {
    changes.add(List.of("http://a:1", "http://b:1"), false, _ -> {});
    machine.run();
    MemberChanges lenient = fixture.memberChanges(false);
    lenient.remove(ScriptedRaft.SELF, results::add);
    lenient.remove(0x7b97771442acae57L, _ -> {});
    machine.run();
    int entries = machine.raft.log.size();
    machine.advance(5 * Machine.SECOND);
    assertEquals(RpcError.MEMBER_NOT_ENOUGH_STARTED.text(), refusal());
    assertEquals(entries, machine.raft.log.size(), "it was proposed");
  }

  @Test
  void aLeaderIsRemovedUnderAnother() {
    changes.add(List.of("http://a:1"), false, _ -> {});
    machine.run();
    List<Member> others =
        machine.membership.members().stream()
            .filter(member -> member.id() != ScriptedRaft.SELF)
            .toList();
    fixture.memberChanges(false).remove(ScriptedRaft.SELF, results::add);
    machine.run();
    assertEquals(List.of(), results);
    machine.raft.follow(others.getFirst().id(), 2);
    machine.raft.commitEmpty();
    machine.run();
    machine.advance(Machine.SECOND / 10);
    machine.run();
    assertEquals(others, machine.membership.members());
  }

  @Test
  void anUpdateReplacesTheUrlsOnly() {
    Member before = learner();
    changes.update(before.id(), List.of("http://l:2"), results::add);
    machine.run();
    assertEquals(
        new Member(before.id(), "", List.of("http://l:2"), List.of(), true),
        machine.membership.member(before.id()));
  }

  /// CLUS-101..103.
  @Test
  void aLearnerVotesOnceItHasNineTenthsOfTheLog() {
    Member learner = learner();
    machine.raft.matches = Map.of(ScriptedRaft.SELF, 100L, learner.id(), 89L);
    changes.promote(learner.id(), null, results::add);
    assertEquals(RpcError.LEARNER_NOT_READY.text(), refusal());
    changes.promote(77, null, results::add);
    assertEquals(RpcError.MEMBER_NOT_FOUND.text(), refusal());
    changes.promote(ScriptedRaft.SELF, null, results::add);
    assertEquals(RpcError.MEMBER_NOT_LEARNER.text(), refusal());
    machine.raft.matches = Map.of(ScriptedRaft.SELF, 100L, learner.id(), 90L);
    changes.promote(learner.id(), null, results::add);
    machine.run();
    assertEquals(
        new Member(learner.id(), "", learner.peerUrls(), List.of(), false),
        machine.membership.member(learner.id()));
    assertEquals(4, fixture.promotions.size());
  }

  @Test
  void aLearnerThatCannotServeIsNotPromoted() {
    long learner = learner().id();
    machine.raft.matches = Map.of(ScriptedRaft.SELF, 100L, learner, 100L);
    Connections learnerIsFull =
        new Connections() {
          @Override
          public long activeSince(long id) {
            return 1;
          }

          @Override
          public boolean canServe(long id) {
            return id != learner;
          }
        };
    fixture.memberChanges(true, learnerIsFull).promote(learner, null, results::add);
    assertEquals(RpcError.LEARNER_NOT_READY.text(), refusal());
  }

  /// CLUS-100.
  @Test
  void aFollowerAsksTheLeaderUntilTheAnswerIsFinal() {
    changes.add(List.of("http://leader:1"), true, results::add);
    machine.run();
    results.clear();
    long leader =
        machine.membership.members().stream()
            .filter(Member::learner)
            .findFirst()
            .orElseThrow()
            .id();
    List<String> asked = new ArrayList<>();
    List<PeerClient.@Nullable Response> answers = new ArrayList<>();
    fixture.leader =
        (url, token) -> {
          asked.add(url + " " + token);
          return answers.removeFirst();
        };
    machine.raft.follow(0, 2);
    changes.promote(7, "token", results::add);
    assertEquals(List.of(), asked);
    machine.raft.follow(leader, 3);
    answers.add(null);
    answers.add(answer(500, "{\"message\":\"Internal Server Error\"}"));
    answers.add(answer(404, "membership: ID not found\n"));
    for (int i = 0; i < 3; i++) {
      assertEquals(List.of(), results);
      machine.advance(Machine.SECOND / 10);
    }
    assertEquals(RpcError.MEMBER_NOT_FOUND.text(), refusal());
    String request = "http://leader:1/members/promote/7 token";
    assertEquals(List.of(request, request, request), asked);

    answers.add(answer(412, "membership: can only promote a learner member\n"));
    changes.promote(7, null, results::add);
    assertEquals(RpcError.MEMBER_NOT_LEARNER.text(), refusal());
    answers.add(null);
    answers.add(answer(412, PromotionForwarder.NOT_LEARNER));
    changes.promote(7, null, results::add);
    machine.advance(Machine.SECOND / 10);
    assertEquals(RpcError.TIMEOUT.text(), refusal(), "the lost attempt may have promoted it");
    answers.add(answer(412, RpcError.LEARNER_NOT_READY.text()));
    changes.promote(7, null, results::add);
    assertEquals(RpcError.LEARNER_NOT_READY.text(), refusal());
    answers.add(answer(200, "[{\"id\":7,\"peerURLs\":[\"http://x:1\"],\"name\":\"x\"}]"));
    changes.promote(7, null, results::add);
    assertEquals(
        List.of(
            new ApplyResult.Members(
                List.of(new Member(7, "x", List.of("http://x:1"), List.of(), false)))),
        results);
    assertEquals(List.of(), fixture.promotions);
  }

  @Test
  void nobodyWaitsForALeaderForEver() {
    machine.raft.follow(0, 2);
    changes.promote(7, null, results::add);
    for (int i = 0; i < 70; i++) {
      assertEquals(List.of(), results);
      machine.advance(Machine.SECOND / 10);
    }
    assertEquals(RpcError.TIMEOUT.text(), refusal());
  }
}

package dev.etcdj.server.member.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Guarantee: a lasting backlog of one member's watchers reaches the others, and ends there when it
/// ends or when its member falls silent.
class ClusterWatchBacklogTest {
  private static final long BACKLOG = 300_000_000L;

  private final List<Integer> statuses = new ArrayList<>();
  private long nanos;
  private long firstBacklog;
  private final ClusterWatchBacklog second =
      new ClusterWatchBacklog(() -> 0, new Members(7, 2), this::neverPosts, () -> nanos);
  private final ClusterWatchBacklog first = sender(7, 1);

  private record Members(long clusterId, long self) implements Membership {
    @Override
    public List<Member> members() {
      return List.of(voter(1), voter(2));
    }

    @Override
    public Member member(long id) {
      return id == 1 || id == 2 ? voter(id) : null;
    }

    private static Member voter(long id) {
      return new Member(id, "m" + id, List.of("http://m" + id + ":2380"), List.of(), false);
    }

    @Override
    public boolean hasRemovedAny() {
      return false;
    }

    @Override
    public boolean isRemoved(long id) {
      return false;
    }

    @Override
    public String clusterVersion() {
      return "3.7.0";
    }
  }

  private void neverPosts(
      String url, String path, byte[] body, long timeout, PeerCalls.Answer answer) {
    throw new AssertionError("a member without a backlog reports to " + url);
  }

  private ClusterWatchBacklog sender(long clusterId, long id) {
    PeerCalls toSecond =
        (_, _, body, _, answer) ->
            second.serve(
                body,
                (code, response) -> {
                  statuses.add(code);
                  answer.done(code, response);
                });
    return new ClusterWatchBacklog(
        () -> firstBacklog, new Members(clusterId, id), toSecond, () -> nanos);
  }

  private void sweep(ClusterWatchBacklog... members) {
    nanos += Admission.SWEEP_NANOS;
    List.of(members).forEach(ClusterWatchBacklog::sweep);
  }

  @Test
  void aLastingBacklogIsReportedUntilItEnds() {
    firstBacklog = BACKLOG;
    sweep(first, second);
    assertEquals(List.of(BACKLOG, 0L), List.of(first.nanos(), second.nanos()));
    for (int i = 0; i < 5; i++) {
      sweep(first, second);
      assertEquals(BACKLOG, second.nanos());
    }
    firstBacklog = 0;
    sweep(first, second);
    assertEquals(0, second.nanos());
    sweep(first, second);
    assertEquals(6, statuses.size());
  }

  @Test
  void theReportOfASilentMemberExpires() {
    firstBacklog = BACKLOG;
    sweep(first);
    sweep(first);
    nanos += ClusterWatchBacklog.REPORT_NANOS - Admission.SWEEP_NANOS;
    sweep(second);
    assertEquals(BACKLOG, second.nanos());
    sweep(second);
    assertEquals(0, second.nanos());
  }

  @Test
  void aSlowMemberGetsOneReportAtATime() {
    List<PeerCalls.Answer> calls = new ArrayList<>();
    PeerCalls slow = (_, _, _, _, answer) -> calls.add(answer);
    var sender = new ClusterWatchBacklog(() -> BACKLOG, new Members(7, 1), slow, () -> nanos);
    for (int i = 0; i < 10; i++) {
      sweep(sender);
    }
    assertEquals(1, calls.size());
    calls.getFirst().done(0, new byte[0]);
    sweep(sender);
    assertEquals(2, calls.size());
  }

  @Test
  void reportsOfStrangersAreRefused() {
    firstBacklog = BACKLOG;
    for (ClusterWatchBacklog stranger : List.of(sender(8, 1), sender(7, 3))) {
      sweep(stranger);
      sweep(stranger);
    }
    assertEquals(Set.of(400), Set.copyOf(statuses));
    assertEquals(0, second.nanos());
  }
}

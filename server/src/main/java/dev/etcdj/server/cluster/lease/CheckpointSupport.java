package dev.etcdj.server.cluster.lease;

import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Reply;
import dev.etcdj.server.consensus.peer.MemberCalls.Served;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.state.LeaseStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Finds out whether all members accept checkpoints of short leases. An etcd leader without the
/// gate LeaseCheckpoint renews a lease only by its checkpoint, so the lease would end early.
///
/// Followers ask too, and the last response stands, because a new leader cannot ask the one that
/// died. Learners count, because they may be promoted. Any thread; never blocks.
///
/// The query has no arguments. The response is one byte: 1 if the gate is on, else 0.
public final class CheckpointSupport {
  public static final String PATH = "/members/lease-checkpoints";
  static final long PERIOD_NANOS = 2_000_000_000L;

  private final boolean enabled;
  private final LeaseStore leases;
  private final Membership membership;
  private final MemberCalls calls;
  private final Map<Long, Boolean> responses = new ConcurrentHashMap<>();

  /// @param enabled whether this member's gate LeaseCheckpoint is on
  public CheckpointSupport(
      boolean enabled, LeaseStore leases, Membership membership, PeerCalls peers) {
    this.enabled = enabled;
    this.leases = leases;
    this.membership = membership;
    this.calls = new MemberCalls(membership, peers);
  }

  public void start(Timers timers) {
    if (enabled) {
      askAll();
      var _ = timers.every(PERIOD_NANOS, this::askAll);
    }
  }

  /// Whether every member's last response was yes.
  public boolean isUnanimous() {
    return enabled
        && membership.members().stream()
            .map(Member::id)
            .allMatch(id -> id == membership.self() || responses.getOrDefault(id, false));
  }

  private void askAll() {
    responses.keySet().removeIf(id -> membership.member(id) == null);
    for (Member member : membership.members()) {
      long id = member.id();
      // A member keeps its ID when etcd takes its place, so one response is not enough.
      if (id != membership.self() && (leases.count() > 0 || !responses.containsKey(id))) {
        calls.query(member, PATH, List.of(), PERIOD_NANOS, reply -> received(id, reply));
      }
    }
  }

  private void received(long id, Reply reply) {
    if (reply instanceof Served(ByteBuffer body)) {
      responses.put(id, body.hasRemaining() && body.get() == 1);
    } else if (reply instanceof Unsupported) {
      responses.put(id, false);
    }
  }

  public void serve(byte[] request, PeerCalls.Answer answer) {
    calls.serve(request, 0, answer, _ -> new byte[] {(byte) (enabled ? 1 : 0)});
  }
}

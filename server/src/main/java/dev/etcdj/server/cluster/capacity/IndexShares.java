package dev.etcdj.server.cluster.capacity;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.space.IndexSpace;
import dev.etcdj.server.cluster.health.MemberState;
import dev.etcdj.server.cluster.health.PeerStates;

/// Tells [IndexSpace] how much memory the other voters have for the key index. Runs on the timers'
/// thread.
public record IndexShares(IndexSpace index, Membership membership, PeerStates peers) {
  static final long PERIOD_NANOS = 1_000_000_000L;

  public void start(Timers timers) {
    var _ = timers.every(PERIOD_NANOS, this::tell);
  }

  private void tell() {
    if (!index.needsVoterLimits()) {
      return;
    }
    for (Member member : membership.members()) {
      MemberState state = peers.current(member.id());
      if (state != null) {
        index.recordVoterLimit(member.id(), state.indexShareBytes());
      } else if (member.id() != membership.self()) {
        index.recordMissedReport(member.id());
      }
    }
  }
}

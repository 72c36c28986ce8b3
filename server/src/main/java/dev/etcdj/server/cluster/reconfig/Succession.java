package dev.etcdj.server.cluster.reconfig;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import java.util.Comparator;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/// Has another member lead before the leader is removed. A leader that removes itself ends soon
/// after. Were it gone before the others have heard that the change is committed, the one that is
/// left of two would go on counting it, and never have a majority again. Besides, writes need not
/// wait for an election. Any thread; nothing blocks.
public final class Succession {
  private static final long LOOK_NANOS = 5_000_000;

  private final RaftHandle raft;
  private final Membership membership;
  private final LongPredicate preferred;
  private final Timers timers;
  private final LongSupplier appliedTerm;
  private final long patienceNanos;
  private final LongSupplier nanoClock;

  /// @param preferred whether a member is connected and no tie-breaker
  /// @param appliedTerm of the entry that this member has applied last
  /// @param patienceNanos after which the leader is removed all the same
  public Succession(
      RaftHandle raft,
      Membership membership,
      LongPredicate preferred,
      Timers timers,
      LongSupplier appliedTerm,
      long patienceNanos,
      LongSupplier nanoClock) {
    this.raft = raft;
    this.membership = membership;
    this.preferred = preferred;
    this.timers = timers;
    this.appliedTerm = appliedTerm;
    this.patienceNanos = patienceNanos;
    this.nanoClock = nanoClock;
  }

  /// Runs `then` at once unless `id` leads, otherwise when another does.
  void settle(long id, Runnable then) {
    RaftView view = raft.view();
    if (view.leader() != id || membership.members().size() == 1) {
      then.run();
      return;
    }
    if (view.isLeader()) {
      var _ = raft.transferLeadership();
    } else {
      raft.transferLeader(successorOf(id));
    }
    look(id, nanoClock.getAsLong() + patienceNanos, then);
  }

  /// This member, unless it is a replica or a tie-breaker and another voter is better.
  private long successorOf(long leader) {
    return membership.members().stream()
        .filter(member -> !member.learner() && member.id() != leader)
        .map(Member::id)
        .max(
            Comparator.<Long, Boolean>comparing(preferred::test)
                .thenComparing(id -> id == membership.self()))
        .orElse(membership.self());
  }

  /// A change that reaches etcd's member before it has applied the first entry of its term is lost
  /// (RAFT-90), and who proposed it would wait in vain. Ours keeps it until then.
  private boolean isSettled(long id) {
    RaftView view = raft.view();
    return view.leader() != 0 && view.leader() != id && appliedTerm.getAsLong() == view.term();
  }

  private void look(long id, long deadline, Runnable then) {
    var _ =
        timers.after(
            LOOK_NANOS,
            () -> {
              if (isSettled(id) || nanoClock.getAsLong() - deadline >= 0) {
                then.run();
              } else {
                look(id, deadline, then);
              }
            });
  }
}

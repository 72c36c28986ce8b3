package dev.etcdj.simulation.check;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.raft.message.ReadConfirmation;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;

/// Reads when a stale result is most likely: at the first commit of a term, on each member that is
/// still in an earlier one. The clients' reads rarely arrive at that moment.
final class StaleReads {
  private static final String CHECK =
      "a read in an old term sees what a later leader has committed";

  private final World world;
  private long committed;
  private long probedTerm;

  StaleReads(World world) {
    this.world = world;
  }

  void stepped(Member member) {
    RaftView view = member.core().raft().view();
    if (view.committed() <= committed) {
      return;
    }
    committed = view.committed();
    if (view.isLeader() && view.term() > probedTerm) {
      probedTerm = view.term();
      for (Member other : world.members()) {
        if (other.isServing() && other.core().raft().view().term() < probedTerm) {
          read(other, committed);
        }
      }
    }
  }

  /// Adds the reads of a process that ends to the statistics.
  void ended(Member member) {
    world.stats().leaseReads += member.machine().reads().confirmedTotal(ReadConfirmation.LEASE);
    world.stats().followerReads +=
        member.machine().reads().confirmedTotal(ReadConfirmation.FOLLOWER);
  }

  private void read(Member member, long wanted) {
    StateMachine machine = member.machine();
    var _ =
        machine
            .reads()
            .ready()
            .thenRun(() -> judge(member, machine.applier().appliedIndex(), wanted));
  }

  /// Judges in an event of its own, because the future would swallow the failure.
  private void judge(Member member, long applied, long wanted) {
    String found =
        "member %d reads at index %d, below %d".formatted(member.number(), applied, wanted);
    world.time().after(0, () -> Broken.unless(applied >= wanted, CHECK, () -> found));
  }
}

package dev.etcdj.simulation.check;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.message.Message;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Raft's promises about terms: one leader in each, a voter whom voters elected, one vote of each
/// member in each, and a leader commits by counting only what is of its own term (paper §5.4.2).
final class Elections {
  /// Two checks of the quorum, of which a transfer may put one off, and a little more.
  private static final int MOST_SILENT_TICKS = 33;

  private record Candidacy(long term, long candidate) {}

  private final World world;
  private final Map<Long, Integer> leaders = new HashMap<>();
  private final Map<Long, Long> firstOwnEntry = new HashMap<>();
  private final Map<Long, Long>[] votes;
  private final Map<Candidacy, Set<Long>> granted = new HashMap<>();

  /// Ids that some member has applied as a voter's. A learner may hear of its promotion by a
  /// snapshot, and lead before its own store is replaced (seed 34638).
  private final Set<Long> voters = new HashSet<>();

  private final RaftView[] before;
  private final long[] lastTickNanos;
  private final int[] silentTicks;
  private long committed;

  @SuppressWarnings({"unchecked", "rawtypes"})
  Elections(World world, int members) {
    this.world = world;
    this.lastTickNanos = new long[members + 1];
    this.silentTicks = new int[members + 1];
    this.votes = new Map[members + 1];
    this.before = new RaftView[members + 1];
    for (int i = 1; i <= members; i++) {
      votes[i] = new HashMap<>();
    }
  }

  /// Highest index that any member knows to be committed.
  long committed() {
    return committed;
  }

  void started(Member member) {
    before[member.number()] = member.core().raft().view();
  }

  void forgot(Member member) {
    votes[member.number()].clear();
  }

  void quorumCheckPutOff(Member member) {
    silentTicks[member.number()] = 0;
  }

  /// Counts the ticks in which a leader or a replica hears from no voter (thesis §6.2).
  private void countSilence(Member member) {
    int number = member.number();
    long tick = member.core().raft().nextTickNanos();
    boolean follows = world.scenario().isReplica(number) && member.core().raft().view().hasLeader();
    if (tick != lastTickNanos[number] && follows) {
      lastTickNanos[number] = tick;
      Broken.unless(
          ++silentTicks[number] <= MOST_SILENT_TICKS,
          "a replica that hears nobody has no leader",
          () -> "member " + number + " still has one");
    }
    if (tick != lastTickNanos[number] && member.isLeader() && world.scenario().members() > 1) {
      lastTickNanos[number] = tick;
      Broken.unless(
          ++silentTicks[number] <= MOST_SILENT_TICKS,
          "a leader that hears nobody steps down",
          () -> "member " + number + " still leads");
    }
  }

  void stepped(Member member) {
    countSilence(member);
    RaftView was = before[member.number()];
    RaftView now = member.core().raft().view();
    if (now == was) {
      return;
    }
    before[member.number()] = now;
    Broken.unless(now.term() >= was.term(), "a term never goes back", () -> was + " → " + now);
    Broken.unless(
        now.committed() >= was.committed(), "commit never goes back", () -> was + " → " + now);
    committed = Math.max(committed, now.committed());
    for (var other : member.machine().membership().members()) {
      if (!other.learner()) {
        voters.add(other.id());
      }
    }
    if (!now.isLeader()) {
      return;
    }
    Integer known = leaders.putIfAbsent(now.term(), member.number());
    if (known == null) {
      var itself = member.machine().membership().member(member.id());
      Broken.unless(
          itself == null || voters.contains(member.id()),
          "a learner never leads",
          () -> "member " + member.number() + " leads in term " + now.term());
      requireElected(member, now);
      world.stats().elections++;
      world.trace().note("leads", member.number(), now.term(), now.committed());
    }
    Broken.unless(
        known == null || known == member.number(),
        "one leader in a term",
        () -> "members " + known + " and " + member.number() + " lead in term " + now.term());
    boolean sameTermAsLeader = was.isLeader() && was.term() == now.term();
    Long own = firstOwnEntry.get(now.term());
    if (sameTermAsLeader && own != null && now.committed() > was.committed()) {
      Broken.unless(
          now.committed() >= own,
          "a leader counts copies of its own term's entries alone",
          () ->
              "leader of term "
                  + now.term()
                  + " commits "
                  + now.committed()
                  + ", begins at "
                  + own);
    }
  }

  /// Counts the votes again. Only a member that has applied all it knows to be committed has the
  /// same voters in its store as in raft.
  private void requireElected(Member member, RaftView now) {
    if (member.machine().applier().appliedIndex() < now.committed()) {
      return;
    }
    Set<Long> given = granted.getOrDefault(new Candidacy(now.term(), member.id()), Set.of());
    List<Long> ids =
        member.machine().membership().members().stream()
            .filter(one -> !one.learner())
            .map(one -> one.id())
            .toList();
    Broken.unless(
        ids.stream().filter(id -> id == member.id() || given.contains(id)).count() > ids.size() / 2,
        "a leader has a majority of its voters",
        () -> "member " + member.number() + " has the votes of " + given + " among " + ids);
  }

  void sent(Member member, Message message) {
    if (message instanceof Message.VoteResponse vote && !vote.reject()) {
      granted
          .computeIfAbsent(new Candidacy(vote.term(), vote.to()), _ -> new HashSet<>())
          .add(member.id());
      Long given = votes[member.number()].putIfAbsent(vote.term(), vote.to());
      Broken.unless(
          given == null || given == vote.to(),
          "one vote in a term",
          () -> "member " + member.number() + " votes for two in term " + vote.term());
    } else if (message instanceof Message.Append append) {
      for (Entry entry : append.entries()) {
        if (entry.term() == append.term()) {
          firstOwnEntry.merge(append.term(), entry.index(), Math::min);
          break;
        }
      }
    }
  }
}

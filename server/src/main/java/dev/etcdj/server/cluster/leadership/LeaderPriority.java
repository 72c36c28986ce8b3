package dev.etcdj.server.cluster.leadership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.config.TimingConfig;
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Failed;
import dev.etcdj.server.consensus.peer.MemberCalls.Reply;
import dev.etcdj.server.consensus.peer.MemberCalls.Served;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Connections;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.RaftHandle;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.raftnode.TransferReason;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Brings leadership to the member in which the operator wants it (`--leader-priority`).
///
/// A leader asks the other voters for their priorities now and then, and hands over to the one with
/// the highest if that is above its own. A member that has not applied what was committed a moment
/// ago, that is corrupt, or whose disk was in trouble lately, does not tell its own. Members of
/// etcd cannot: they have the default priority.
///
/// Leadership cannot go back and forth for this: a leader has led for a while before it hands over,
/// and its successor has been connected for as long. Each pause of a member is twice as long as the
/// one before, so that a preferred member which comes and goes does ever less harm.
///
/// Elections know nothing of priorities, so no promise of raft depends on them.
public final class LeaderPriority {
  /// Where members answer.
  public static final String PATH = "/members/leader-priority";

  static final long PERIOD_NANOS = 2_500_000_000L;
  static final long FIRST_PAUSE_NANOS = 10_000_000_000L;
  static final long LONGEST_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  /// After this time without a hand-over the pauses begin anew.
  static final long FORGET_NANOS = 3_600_000_000_000L;

  /// By how much a successor may be behind.
  static final long LAG_NANOS = 200_000_000L;

  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  private final int own;
  private final RaftHandle raft;
  private final Connections connections;
  private final LongSupplier appliedIndex;
  private final BooleanSupplier healthy;
  private final MemberCalls calls;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private long term;

  /// When this member began to lead, or last tried to hand over.
  @GuardedBy("this")
  private long sinceNanos;

  @GuardedBy("this")
  private long pauseNanos = FIRST_PAUSE_NANOS;

  /// A member that could lead.
  private record Candidate(long id, int priority) {
    /// Below every priority: it does not want to lead, or did not answer.
    static final int NONE = -1;
  }

  /// @param own this member's priority
  /// @param healthy tells whether this member's disk and store let it lead
  public LeaderPriority(
      int own,
      RaftHandle raft,
      Membership membership,
      Connections connections,
      LongSupplier appliedIndex,
      BooleanSupplier healthy,
      PeerCalls peers,
      LongSupplier nanoClock) {
    this.own = own;
    this.raft = raft;
    this.connections = connections;
    this.appliedIndex = appliedIndex;
    this.healthy = healthy;
    this.calls = new MemberCalls(membership, peers);
    this.nanoClock = nanoClock;
  }

  /// Looks for a better leader from now on, whenever this member leads.
  public void start(Timers timers) {
    timers.every(
        PERIOD_NANOS,
        () -> {
          RaftView now = raft.view();
          if (now.isLeader() && hasPaused(now.term())) {
            var _ = timers.after(LAG_NANOS, () -> ask(now.committed()));
          }
        });
  }

  private synchronized boolean hasPaused(long currentTerm) {
    long now = nanoClock.getAsLong();
    if (term != currentTerm) {
      if (now - sinceNanos > FORGET_NANOS) {
        pauseNanos = FIRST_PAUSE_NANOS;
      }
      term = currentTerm;
      sinceNanos = now;
    }
    return now - sinceNanos >= pauseNanos;
  }

  private void ask(long committed) {
    List<CompletableFuture<Candidate>> asked =
        calls.otherVoters().stream()
            .filter(member -> isConnected(member.id()))
            .map(member -> ask(member, committed))
            .toList();
    var _ =
        CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
            .thenRun(() -> choose(asked.stream().map(CompletableFuture::join).toList(), committed));
  }

  private boolean isConnected(long id) {
    long since = connections.activeSince(id);
    return since != 0 && nanoClock.getAsLong() - since >= FIRST_PAUSE_NANOS;
  }

  private CompletableFuture<Candidate> ask(Member member, long committed) {
    CompletableFuture<Candidate> candidate = new CompletableFuture<>();
    calls.query(
        member,
        PATH,
        List.of(committed),
        TIMEOUT_NANOS,
        reply -> candidate.complete(new Candidate(member.id(), priority(reply))));
    return candidate;
  }

  private static int priority(Reply reply) {
    return switch (reply) {
      case Served(ByteBuffer body) -> body.remaining() == 1 ? body.get() : Candidate.NONE;
      case Unsupported _ -> TimingConfig.DEFAULT_LEADER_PRIORITY;
      case Failed _ -> Candidate.NONE;
    };
  }

  /// Tells the leader this member's priority, if it can lead. Any thread.
  public void serve(byte[] request, PeerCalls.Answer answer) {
    calls.serve(
        request, 1, answer, query -> canLead(query.getLong()) ? new byte[] {(byte) own} : null);
  }

  private boolean canLead(long required) {
    return appliedIndex.getAsLong() >= required && healthy.getAsBoolean();
  }

  private void choose(List<Candidate> candidates, long committed) {
    List<Candidate> better =
        candidates.stream().filter(candidate -> candidate.priority() > own).toList();
    if (better.isEmpty()) {
      return;
    }
    // Members of etcd have not said how far they are. Empty if this member leads no more.
    var _ =
        raft.matchIndexes()
            .thenAccept(
                matches ->
                    better.stream()
                        .filter(each -> matches.getOrDefault(each.id(), 0L) >= committed)
                        .max(Comparator.comparingInt(Candidate::priority))
                        .ifPresent(this::handOver));
  }

  private void handOver(Candidate successor) {
    synchronized (this) {
      sinceNanos = nanoClock.getAsLong();
      pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
    }
    String why = "its priority is %d, and this member's is %d".formatted(successor.priority(), own);
    var _ =
        raft.transferLeadership(
            successor.id(), new TransferReason(TransferReason.Kind.PRIORITY, why));
  }
}

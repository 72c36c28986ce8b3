package dev.etcdj.server.cluster.leadership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.cluster.leadership.DiskWatch.Condition;
import dev.etcdj.server.cluster.leadership.DiskWatch.Fault;
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Failed;
import dev.etcdj.server.consensus.peer.MemberCalls.Reply;
import dev.etcdj.server.consensus.peer.MemberCalls.Served;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Connections;
import dev.etcdj.server.consensus.raftnode.RaftHandle;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.raftnode.TransferReason;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers leadership away from a member whose disk has a fault, but only to a voter that is
/// known to be better. Where all members have the fault, a transfer would only hold up writes.
///
/// The leader asks the voters for how long they have been free of each fault. One is better if it
/// has been free of the leader's for [DiskWatch#TRUST_NANOS]. A shorter time is enough when the
/// leader's fault has lasted that long without a break. That time doubles with each use, so a fault
/// that moves from member to member does not take leadership along for ever.
///
/// A voter responds with its priority in one byte, and a big-endian `long` of nanoseconds for each
/// [Fault].
public final class DiskHandOver {
  /// Where members respond.
  public static final String PATH = "/members/disk";

  /// Time between two calls of [#look].
  public static final long LOOK_NANOS = 500_000_000L;

  private static final Logger LOG = LoggerFactory.getLogger(DiskHandOver.class);
  private static final int FAULTS = Fault.values().length;

  /// Writes wait during a transfer, so the pause after each attempt is twice the one before.
  private static final long FIRST_PAUSE_NANOS = 1_000_000_000L;

  private static final long LONGEST_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  /// The pauses start over after this time without a fault: a slow disk is well between its stalls.
  private static final long CALM_NANOS = 10_000_000_000L;

  private static final long FIRST_PATIENCE_NANOS = 5_000_000_000L;

  private final DiskWatch disk;
  private final Self self;
  private final RaftHandle raft;
  private final Membership membership;
  private final Connections connections;
  private final MemberCalls calls;
  private final long electionNanos;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private boolean asking;

  /// Whether the log says that no voter is better.
  @GuardedBy("this")
  private boolean stayLogged;

  /// The commit index at the previous look, which a successor must have applied.
  @GuardedBy("this")
  private long committed;

  @GuardedBy("this")
  private long faultNanos;

  @GuardedBy("this")
  private long attemptNanos;

  @GuardedBy("this")
  private long pauseNanos;

  /// How long a fault must last before a voter that had it recently may take over.
  @GuardedBy("this")
  private long patienceNanos = FIRST_PATIENCE_NANOS;

  /// What this member tells a leader, apart from its disks.
  ///
  /// @param unfit whether it is corrupt or cannot serve
  public record Self(int priority, LongSupplier appliedIndex, BooleanSupplier unfit) {}

  /// A voter that could lead.
  ///
  /// @param freeNanos see [DiskWatch#freeNanos]; empty for etcd, which cannot tell
  private record Candidate(long id, int priority, List<Long> freeNanos) {}

  public DiskHandOver(
      DiskWatch disk,
      Self self,
      RaftHandle raft,
      Membership membership,
      Connections connections,
      PeerCalls peers,
      long electionNanos,
      LongSupplier nanoClock) {
    this.disk = disk;
    this.self = self;
    this.raft = raft;
    this.membership = membership;
    this.connections = connections;
    this.calls = new MemberCalls(membership, peers);
    this.electionNanos = electionNanos;
    this.nanoClock = nanoClock;
    this.faultNanos = nanoClock.getAsLong();
    this.attemptNanos = faultNanos;
  }

  /// Examines the disks and, on a leader with a fault, looks for a better voter. Does not wait.
  public void look() {
    Condition condition = disk.look();
    RaftView view = raft.view();
    long required;
    synchronized (this) {
      required = committed;
      committed = view.committed();
      if (condition == null) {
        calm();
        return;
      }
      if (!isDue(condition, view)) {
        return;
      }
      asking = true;
    }
    List<CompletableFuture<@Nullable Candidate>> asked =
        calls.otherVoters().stream()
            .filter(member -> connections.activeSince(member.id()) != 0)
            .map(member -> ask(member, required))
            .toList();
    var _ =
        CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
            .thenCompose(_ -> raft.matchIndexes())
            .thenAccept(matches -> choose(condition, asked, matches, required));
  }

  @GuardedBy("this")
  private void calm() {
    if (nanoClock.getAsLong() - faultNanos >= CALM_NANOS) {
      pauseNanos = 0;
      stayLogged = false;
    }
  }

  @GuardedBy("this")
  private boolean isDue(Condition condition, RaftView view) {
    long now = nanoClock.getAsLong();
    if (now - attemptNanos > LeaderPriority.FORGET_NANOS) {
      patienceNanos = FIRST_PATIENCE_NANOS;
    }
    faultNanos = now;
    // A store finds its disk full at its next commit, so the followers get time for theirs.
    boolean justFilled =
        condition.fault() == Fault.FULL
            && condition.lastedNanos().getLast() < LeaderPriority.LAG_NANOS;
    return view.isLeader() && !asking && !justFilled && now - attemptNanos >= pauseNanos;
  }

  /// Completes with null if `member` cannot lead or does not respond.
  private CompletableFuture<@Nullable Candidate> ask(Member member, long required) {
    CompletableFuture<@Nullable Candidate> candidate = new CompletableFuture<>();
    List<Long> arguments = List.of(required);
    Consumer<Reply> ofPriority = reply -> candidate.complete(fromPriority(member.id(), reply));
    calls.query(
        member,
        PATH,
        arguments,
        electionNanos / 2,
        reply -> {
          switch (reply) {
            case Served(ByteBuffer body) -> candidate.complete(decode(member.id(), body));
            case Unsupported _ ->
                calls.query(member, LeaderPriority.PATH, arguments, electionNanos / 2, ofPriority);
            case Failed _ -> candidate.complete(null);
          }
        });
    return candidate;
  }

  /// A release without [#PATH] tells its priority only while it trusts its disks.
  private static @Nullable Candidate fromPriority(long id, Reply reply) {
    if (reply instanceof Served(ByteBuffer body) && body.remaining() == 1) {
      return new Candidate(id, body.get(), Collections.nCopies(FAULTS, DiskWatch.TRUST_NANOS));
    }
    return reply instanceof Unsupported ? new Candidate(id, -1, List.of()) : null;
  }

  private static @Nullable Candidate decode(long id, ByteBuffer in) {
    if (in.remaining() < 1 + FAULTS * Long.BYTES) {
      return null;
    }
    int priority = in.get();
    List<Long> freeNanos = new ArrayList<>();
    while (freeNanos.size() < FAULTS) {
      freeNanos.add(in.getLong());
    }
    return new Candidate(id, priority, freeNanos);
  }

  /// Reads from a response for how long the member has been free of `fault`; 0 if it is malformed.
  public static long freeNanos(ByteBuffer response, Fault fault) {
    Candidate member = decode(0, response.duplicate());
    return member == null ? 0 : member.freeNanos().get(List.of(Fault.values()).indexOf(fault));
  }

  /// Tells a leader about this member's disks. Any thread.
  public void serve(byte[] request, PeerCalls.Answer answer) {
    calls.serve(request, 1, answer, query -> canLead(query.getLong()) ? encode() : null);
  }

  private boolean canLead(long required) {
    return self.appliedIndex().getAsLong() >= required && !self.unfit().getAsBoolean();
  }

  private byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(1 + FAULTS * Long.BYTES).put((byte) self.priority());
    disk.freeNanos().forEach(out::putLong);
    return out.array();
  }

  /// @param matches empty if this member has stopped leading
  private synchronized void choose(
      Condition own,
      List<CompletableFuture<@Nullable Candidate>> asked,
      Map<Long, Long> matches,
      long required) {
    asking = false;
    List<Candidate> candidates = new ArrayList<>();
    for (CompletableFuture<@Nullable Candidate> response : asked) {
      Candidate candidate = response.join();
      if (candidate != null && matches.getOrDefault(candidate.id(), -1L) >= required) {
        candidates.add(candidate);
      }
    }
    // A second transfer by priority would hold up writes again.
    candidates.sort(
        Comparator.comparingInt(Candidate::priority)
            .thenComparingLong(each -> matches.getOrDefault(each.id(), 0L))
            .reversed());
    for (Candidate candidate : candidates) {
      if (isTrusted(candidate, own, matches)) {
        handOver(candidate, own);
        return;
      }
    }
    for (Candidate candidate : candidates) {
      if (hasRecovered(candidate, own)) {
        patienceNanos = Math.min(2 * patienceNanos, DiskWatch.TRUST_NANOS);
        handOver(candidate, own);
        return;
      }
    }
    if (!stayLogged && !asked.isEmpty() && !matches.isEmpty()) {
      stayLogged = true;
      LOG.atWarn()
          .addKeyValue("reason", own.reason())
          .log("this member's disk holds writes up, but no other member is known to be better");
    }
  }

  private boolean isTrusted(Candidate candidate, Condition own, Map<Long, Long> matches) {
    if (!candidate.freeNanos().isEmpty()) {
      return candidate.freeNanos().get(own.lastedNanos().size() - 1) >= DiskWatch.TRUST_NANOS;
    }
    // etcd exits when its disk is full, and its match index shows what it has synced. It never
    // hands leadership back.
    long ahead =
        matches.getOrDefault(candidate.id(), 0L) - matches.getOrDefault(membership.self(), 0L);
    return switch (own.fault()) {
      case SLOW -> false;
      case STALLED -> disk.isLogStalled() ? ahead > 0 : ahead >= 0;
      case FULL -> true;
    };
  }

  @GuardedBy("this")
  private boolean hasRecovered(Candidate candidate, Condition own) {
    int compared = Math.min(own.lastedNanos().size(), candidate.freeNanos().size());
    for (int fault = 0; fault < compared; fault++) {
      if (Math.min(own.lastedNanos().get(fault), candidate.freeNanos().get(fault))
          >= patienceNanos) {
        return true;
      }
    }
    return false;
  }

  @GuardedBy("this")
  private void handOver(Candidate successor, Condition own) {
    attemptNanos = nanoClock.getAsLong();
    pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
    var _ =
        raft.transferLeadership(
            successor.id(), new TransferReason(TransferReason.Kind.DISK, own.reason()));
  }
}

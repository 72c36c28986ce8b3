package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.ThreadSafe;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides what it means for the cluster when the key index outgrows its share of this member's
/// memory.
///
/// NOSPACE stops the writes of all members, so it is right only if the voters with enough memory
/// are no quorum. All members have about the same index, so this member compares its own with the
/// shares of the others. A share changes only with a restart, so an answer does not go stale while
/// the index grows.
@ThreadSafe
public final class IndexSpace {
  /// A voter that has left this many requests in a row unanswered is absent.
  static final int ABSENT_AFTER_MISSES = 10;

  private static final Logger LOG = LoggerFactory.getLogger(IndexSpace.class);
  private static final long UNKNOWN = -1;

  private final LongSupplier usedBytes;
  private final Membership membership;
  private final long shareBytes;

  /// The size at which a member with a local shortage exits. A member that serves needs more of the
  /// heap for other things than one that starts: with a small heap and large entries, nearly half.
  /// So it is only a quarter of the way to what a start accepts.
  private final long exitBytes;

  private final Map<Long, Voter> voters = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private boolean wasShort;

  /// Who lacks memory for the index.
  enum Shortage {
    NONE,
    /// This member does, but a quorum does not. It serves for as long as it can.
    LOCAL,
    /// It depends on voters that have not answered. This member refuses its own clients' new data.
    UNDECIDED,
    /// No quorum has enough. This member raises NOSPACE.
    SHARED
  }

  private record Voter(long shareBytes, int misses) {
    static final Voter NOT_ASKED = new Voter(UNKNOWN, 0);
  }

  /// @param usedBytes the heap that the key index and the leases take
  /// @param shareBytes their share of it
  /// @param maxBytes the size above which a member does not start
  public IndexSpace(LongSupplier usedBytes, Membership membership, long shareBytes, long maxBytes) {
    this.usedBytes = usedBytes;
    this.membership = membership;
    this.shareBytes = shareBytes;
    this.exitBytes = shareBytes + (maxBytes - shareBytes) / 4;
  }

  public long usedBytes() {
    return usedBytes.getAsLong();
  }

  public long shareBytes() {
    return shareBytes;
  }

  /// Whether the shares of the others should be asked for, so that they are known in time.
  public boolean needsShares() {
    return usedBytes() >= shareBytes / 2;
  }

  /// Records a voter's share; [Long#MAX_VALUE] for etcd, which has no such limit.
  public void answered(long member, long itsShareBytes) {
    voters.put(member, new Voter(itsShareBytes, 0));
  }

  /// Records that a voter did not tell its share.
  public void missed(long member) {
    voters.merge(
        member,
        new Voter(UNKNOWN, 1),
        (known, _) ->
            new Voter(known.shareBytes(), Math.min(known.misses() + 1, ABSENT_AFTER_MISSES)));
  }

  Shortage shortage() {
    long used = usedBytes();
    if (used < shareBytes) {
      return Shortage.NONE;
    }
    // A voter that restarts must not cause an alarm. But the quorum needs this member while one is
    // absent, so the alarm has to come before this member exits.
    boolean waitsForAbsent = used - shareBytes < (exitBytes - shareBytes) / 2;
    int all = 0;
    int withRoom = 0;
    int unknown = 0;
    for (Member member : membership.members()) {
      if (member.learner()) {
        continue;
      }
      all++;
      Voter voter = voters.getOrDefault(member.id(), Voter.NOT_ASKED);
      if (member.id() != membership.self()
          && (waitsForAbsent || voter.misses() < ABSENT_AFTER_MISSES)) {
        withRoom += used < voter.shareBytes() ? 1 : 0;
        unknown += voter.shareBytes() == UNKNOWN ? 1 : 0;
      }
    }
    if (withRoom > all / 2) {
      return Shortage.LOCAL;
    }
    return withRoom + unknown > all / 2 ? Shortage.UNDECIDED : Shortage.SHARED;
  }

  /// Whether this member has to exit, because it would run out of memory if it went on following a
  /// quorum that has more.
  boolean isExhausted() {
    return usedBytes() > exitBytes && shortage() == Shortage.LOCAL;
  }

  /// Whether the index must not grow before the others have told their shares or count as absent. A
  /// member that restarts far behind would run out of memory sooner than they answer.
  boolean awaitsShares() {
    return usedBytes() > exitBytes && shortage() == Shortage.UNDECIDED;
  }

  /// The need, the share and the memory limit that would do.
  String describe() {
    return new IndexMemory(usedBytes()).describe(shareBytes);
  }

  /// Logs the beginning and the end of a shortage, and forgets removed members.
  synchronized void look() {
    voters.keySet().removeIf(id -> membership.member(id) == null);
    boolean before = wasShort;
    wasShort = usedBytes() >= shareBytes;
    if (wasShort && !before) {
      LOG.atError()
          .addKeyValue("reason", describe())
          .log("keys and their changes use up their memory: compact, or give the member more");
    } else if (before && !wasShort) {
      LOG.info("the key index fits into its share of memory again");
    }
  }
}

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

/// Decides how this member reacts when the key index outgrows its share, which is the part of the
/// heap that the index may use.
///
/// NOSPACE stops writes on all members, so it is justified only if the voters with enough memory do
/// not form a quorum. The index has about the same size on all members, so this member compares its
/// own index size with the shares of the other voters. A share changes only at a restart, so a
/// reported share stays valid while the index grows.
@ThreadSafe
public final class IndexSpace {
  /// A voter counts as absent after it has failed to report its share this many times in a row.
  static final int ABSENT_AFTER_MISSES = 10;

  private static final Logger LOG = LoggerFactory.getLogger(IndexSpace.class);
  private static final long UNKNOWN = -1;

  private final LongSupplier usedBytes;
  private final Membership membership;
  private final long shareBytes;

  /// The index size at which a member with a local shortage exits. It is only a quarter of the way
  /// from the share to the maximum size at startup, because a running member needs more heap for
  /// other purposes than a starting one: nearly half, with a small heap and large entries.
  private final long exitBytes;

  private final Map<Long, Voter> voters = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private boolean hadShortage;

  /// Describes which members lack memory for the index.
  enum Shortage {
    NONE,
    /// This member lacks memory, but a quorum has enough. This member serves for as long as it can.
    LOCAL,
    /// The outcome depends on voters that have not reported their shares. This member refuses
    /// requests of its own clients that add data.
    UNDECIDED,
    /// No quorum has enough memory. This member raises NOSPACE.
    SHARED
  }

  private record Voter(long shareBytes, int misses) {
    static final Voter NOT_POLLED = new Voter(UNKNOWN, 0);
  }

  /// @param usedBytes the heap that the key index and the leases use
  /// @param shareBytes the heap that they may use
  /// @param maxBytes the index size above which a member does not start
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

  /// Whether to collect the shares of the other voters, so that they are known before the index is
  /// full.
  public boolean needsShares() {
    return usedBytes() >= shareBytes / 2;
  }

  /// Records a voter's share. It is [Long#MAX_VALUE] for an etcd member, which has no such limit.
  public void recordShare(long member, long voterShareBytes) {
    voters.put(member, new Voter(voterShareBytes, 0));
  }

  /// Records that a voter did not report its share.
  public void recordMissedReport(long member) {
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
    // Absent voters still count at first, so that a restart does not cause an alarm. Halfway to
    // `exitBytes` they stop counting: the quorum needs this member while a voter is absent, so the
    // alarm must be raised before this member exits.
    boolean countsAbsentVoters = used - shareBytes < (exitBytes - shareBytes) / 2;
    int voterCount = 0;
    int withCapacity = 0;
    int unknown = 0;
    for (Member member : membership.members()) {
      if (member.learner()) {
        continue;
      }
      voterCount++;
      Voter voter = voters.getOrDefault(member.id(), Voter.NOT_POLLED);
      if (member.id() != membership.self()
          && (countsAbsentVoters || voter.misses() < ABSENT_AFTER_MISSES)) {
        withCapacity += used < voter.shareBytes() ? 1 : 0;
        unknown += voter.shareBytes() == UNKNOWN ? 1 : 0;
      }
    }
    if (withCapacity > voterCount / 2) {
      return Shortage.LOCAL;
    }
    return withCapacity + unknown > voterCount / 2 ? Shortage.UNDECIDED : Shortage.SHARED;
  }

  /// Whether this member must exit. A quorum with more memory keeps accepting writes, and applying
  /// them would exhaust this member's heap.
  boolean isExhausted() {
    return usedBytes() > exitBytes && shortage() == Shortage.LOCAL;
  }

  /// Whether apply must pause until the other voters have reported their shares or count as absent.
  /// Otherwise a member that restarts far behind would run out of memory before they respond.
  boolean awaitsShares() {
    return usedBytes() > exitBytes && shortage() == Shortage.UNDECIDED;
  }

  /// Returns a message with the index size, its share of the heap, and a sufficient memory limit.
  String describe() {
    return new IndexMemory(usedBytes()).describe(shareBytes);
  }

  /// Logs when a shortage begins or ends, and drops the shares of removed members.
  synchronized void poll() {
    voters.keySet().removeIf(id -> membership.member(id) == null);
    boolean before = hadShortage;
    hadShortage = usedBytes() >= shareBytes;
    if (hadShortage && !before) {
      LOG.atError()
          .addKeyValue("reason", describe())
          .log("keys and their changes use up their memory: compact, or give the member more");
    } else if (before && !hadShortage) {
      LOG.info("the key index fits into its share of memory again");
    }
  }
}

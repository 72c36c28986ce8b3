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

/// Decides how this member reacts when the key index reaches its memory limit. That limit is the
/// part of the heap that the key index and the leases may use.
///
/// A NOSPACE alarm stops writes on all members, so the alarm is justified only if the voters that
/// still have enough memory do not form a quorum. The key index has about the same size on all
/// members, so this member compares the size of its own key index with the limits that the other
/// voters report. A voter's limit changes only when the voter restarts, so a reported limit stays
/// valid while the key index grows.
@ThreadSafe
public final class IndexSpace {
  /// A voter counts as absent after it has failed this many times in a row to report its memory
  /// limit for the key index.
  static final int ABSENT_AFTER_MISSES = 10;

  private static final Logger LOG = LoggerFactory.getLogger(IndexSpace.class);
  private static final long UNKNOWN = -1;

  private final LongSupplier usedBytes;
  private final Membership membership;
  private final long limitBytes;

  /// The size of the key index above which this member exits, if a quorum of other voters has
  /// enough memory and keeps accepting writes.
  ///
  /// The value lies only a quarter of the way from `limitBytes` to the largest key index with which
  /// a member can start. The reason is that a running member needs more heap for other purposes
  /// than a starting member: nearly half of the heap, if the heap is small and log entries are
  /// large.
  private final long exitBytes;

  private final Map<Long, Voter> voters = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private boolean hadShortage;

  /// Describes which members lack memory for the key index.
  enum Shortage {
    /// This member's key index is below its memory limit.
    NONE,
    /// This member's key index has reached its memory limit, but a quorum of other voters has
    /// enough memory. This member keeps serving until its key index exceeds `exitBytes`.
    LOCAL,
    /// This member's key index has reached its memory limit, and too few voters have reported their
    /// limits to tell whether a quorum has enough memory. This member refuses its own clients'
    /// requests that add data, but raises no alarm.
    UNDECIDED,
    /// This member's key index has reached its memory limit, and the voters with enough memory do
    /// not form a quorum. This member raises NOSPACE.
    CLUSTER_WIDE
  }

  private record Voter(long limitBytes, int misses) {
    static final Voter NOT_POLLED = new Voter(UNKNOWN, 0);
  }

  /// @param usedBytes supplies the heap that the key index and the leases currently use
  /// @param limitBytes the heap that the key index and the leases may use
  /// @param maxBytes the size of the key index above which a member refuses to start
  public IndexSpace(LongSupplier usedBytes, Membership membership, long limitBytes, long maxBytes) {
    this.usedBytes = usedBytes;
    this.membership = membership;
    this.limitBytes = limitBytes;
    this.exitBytes = limitBytes + (maxBytes - limitBytes) / 4;
  }

  public long usedBytes() {
    return usedBytes.getAsLong();
  }

  public long limitBytes() {
    return limitBytes;
  }

  /// Whether this member should ask the other voters for their memory limits for the key index.
  /// True once this member has used half of its own limit, so that the other limits are known
  /// before this member reaches its own.
  public boolean needsVoterLimits() {
    return usedBytes() >= limitBytes / 2;
  }

  /// Records a voter's memory limit for the key index. The value is [Long#MAX_VALUE] for an etcd
  /// member, because etcd does not limit its key index.
  public void recordVoterLimit(long member, long voterLimitBytes) {
    voters.put(member, new Voter(voterLimitBytes, 0));
  }

  /// Records that a voter did not report its memory limit for the key index.
  public void recordMissedReport(long member) {
    voters.merge(
        member,
        new Voter(UNKNOWN, 1),
        (known, _) ->
            new Voter(known.limitBytes(), Math.min(known.misses() + 1, ABSENT_AFTER_MISSES)));
  }

  Shortage shortage() {
    long used = usedBytes();
    if (used < limitBytes) {
      return Shortage.NONE;
    }
    // At first, absent voters still count toward the quorum, so that the restart of a voter does
    // not cause an alarm. They stop counting when the key index is halfway from `limitBytes` to
    // `exitBytes`. While a voter is absent, the quorum may depend on this member, so the alarm must
    // stop writes before this member has to exit.
    boolean countsAbsentVoters = used - limitBytes < (exitBytes - limitBytes) / 2;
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
        withCapacity += used < voter.limitBytes() ? 1 : 0;
        unknown += voter.limitBytes() == UNKNOWN ? 1 : 0;
      }
    }
    if (withCapacity > voterCount / 2) {
      return Shortage.LOCAL;
    }
    return withCapacity + unknown > voterCount / 2 ? Shortage.UNDECIDED : Shortage.CLUSTER_WIDE;
  }

  /// Whether this member must exit because its key index is far above the memory limit. A quorum of
  /// voters with more memory keeps accepting writes, and applying those writes would exhaust this
  /// member's heap.
  boolean isExhausted() {
    return usedBytes() > exitBytes && shortage() == Shortage.LOCAL;
  }

  /// Whether the apply loop must pause because the key index is far above its memory limit, and
  /// this member does not yet know whether a quorum has more memory. The pause ends when enough
  /// voters have reported their limits or count as absent. Without the pause, a member that
  /// restarts far behind the leader would run out of memory before the voters respond.
  boolean awaitsVoterLimits() {
    return usedBytes() > exitBytes && shortage() == Shortage.UNDECIDED;
  }

  /// Returns a message for the operator that says how much heap the key index needs, how much it
  /// may use, and which `--memory-limit` would be enough.
  String describe() {
    return new IndexMemory(usedBytes()).describe(limitBytes);
  }

  /// Logs when the key index reaches its memory limit or falls below the limit again. Also discards
  /// the limits that were reported by members that have since been removed.
  synchronized void poll() {
    voters.keySet().removeIf(id -> membership.member(id) == null);
    boolean before = hadShortage;
    hadShortage = usedBytes() >= limitBytes;
    if (hadShortage && !before) {
      LOG.atError()
          .addKeyValue("reason", describe())
          .log("keys and their changes use up their memory: compact, or give the member more");
    } else if (before && !hadShortage) {
      LOG.info("the key index fits into its share of memory again");
    }
  }
}

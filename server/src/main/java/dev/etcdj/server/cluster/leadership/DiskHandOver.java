package dev.etcdj.server.cluster.leadership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.server.cluster.health.DiskFault;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.health.MemberHealth.Successor;
import dev.etcdj.server.cluster.health.MemberState;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers leadership away from a member whose disk has a fault, to a voter whose disk makes
/// clearly better progress. Where all disks are alike, a transfer would only hold up writes.
///
/// The leader's wait grows for as long as its disk is dead. So it soon exceeds the waits of any
/// voter that makes progress at all.
public final class DiskHandOver {
  private static final Logger LOG = LoggerFactory.getLogger(DiskHandOver.class);

  /// Writes wait during a transfer, so the pause after each attempt is twice the one before.
  private static final long FIRST_PAUSE_NANOS = 1_000_000_000L;

  private static final long LONGEST_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  /// The pauses start over after this time without a fault: a slow disk is well between its stalls.
  private static final long CALM_NANOS = 10_000_000_000L;

  /// A voter that has had room for less time may be full again at its next commit.
  private static final long ROOM_NANOS = 5_000_000_000L;

  private final MemberHealth health;
  private final RaftHandle raft;
  private final LongSupplier nanoClock;

  /// Whether the log says that no voter is better.
  @GuardedBy("this")
  private boolean stayLogged;

  @GuardedBy("this")
  private long faultNanos;

  @GuardedBy("this")
  private long attemptNanos;

  @GuardedBy("this")
  private long pauseNanos;

  public DiskHandOver(MemberHealth health, RaftHandle raft, LongSupplier nanoClock) {
    this.health = health;
    this.raft = raft;
    this.nanoClock = nanoClock;
    this.faultNanos = nanoClock.getAsLong();
    this.attemptNanos = faultNanos;
  }

  /// On a leader with a fault, looks for a better voter. Called after each check of the health.
  public synchronized void look() {
    DiskFault fault = health.diskFault();
    long now = nanoClock.getAsLong();
    if (fault != null) {
      faultNanos = now;
      if (raft.view().isLeader()) {
        var _ = raft.matchIndexes().thenAccept(matches -> choose(fault, matches));
      }
    } else if (now - faultNanos >= CALM_NANOS) {
      pauseNanos = 0;
      stayLogged = false;
    }
  }

  /// @param matches empty if this member has stopped leading
  private synchronized void choose(DiskFault fault, Map<Long, Long> matches) {
    long now = nanoClock.getAsLong();
    if (matches.size() < 2 || now - attemptNanos < pauseNanos) {
      return;
    }
    // An older response may be from before the voter had the same fault.
    for (Successor voter : health.successors(matches, 5 * MemberHealth.PERIOD_NANOS / 2)) {
      if (isBetter(voter, fault)) {
        attemptNanos = now;
        pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
        var _ =
            raft.transferLeadership(
                voter.id(), new TransferReason(TransferReason.Kind.DISK, fault.reason()));
        return;
      }
    }
    if (!stayLogged) {
      stayLogged = true;
      LOG.atWarn()
          .addKeyValue("reason", fault.reason())
          .log("this member's disk holds writes up, but no other member is known to be better");
    }
  }

  private static boolean isBetter(Successor voter, DiskFault own) {
    MemberState.Disk disk = voter.disk();
    if (disk != null) {
      return own.kind() == DiskFault.Kind.FULL
          ? disk.roomNanos() >= ROOM_NANOS
          : 2 * disk.longestWaitNanos() < own.excessNanos();
    }
    // etcd exits when its disk is full, and its match index shows what it has synced. It never
    // hands leadership back.
    return switch (own.kind()) {
      case SLOW -> false;
      case WAL_STALLED -> voter.aheadEntries() > 0;
      case STORE_STALLED -> voter.aheadEntries() >= 0;
      case FULL -> true;
    };
  }
}

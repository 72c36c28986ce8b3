package dev.etcdj.server.member.replica;

import dev.etcdj.server.cluster.raftnode.RaftHandle;
import dev.etcdj.server.statemachine.space.StoreSpace;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Looks after the disks: has it said when there is no room, and has a member that leads hand
/// leadership over when its store stands still for want of room, when its log or the writes to its
/// store have waited for the disk for longer than an election takes, or when the syncs of its log
/// have been slow for seconds. Whatever the leader alone does would wait with it.
///
/// Where all members fare alike, each would hand over to the next for ever, and writes that wait
/// for a transfer would never get through; so each pause is twice as long as the one before.
final class DiskWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);
  private static final long FIRST_PAUSE_NANOS = 1_000_000_000L;
  private static final long LONGEST_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  /// The pauses begin anew after this time without trouble: a slow disk is well between its stalls.
  private static final long CALM_NANOS = 10_000_000_000L;

  /// A disk that stalls now and then would have leadership leave again and again.
  static final long TRUST_NANOS = 300_000_000_000L;

  private final StoreSpace space;
  private final RaftHandle raft;
  private final LongPredicate slowSyncs;
  private final long electionNanos;
  private final LongSupplier nanoClock;
  private final LongAdder handOvers = new LongAdder();
  private long pauseNanos;
  private long lastNanos;

  /// When there was last a reason against this member.
  private long troubleNanos;

  /// @param slowSyncs is given the time, see [SlowSyncs#isSlow]
  /// @param electionNanos the shortest election timeout
  DiskWatch(
      StoreSpace space,
      RaftHandle raft,
      LongPredicate slowSyncs,
      long electionNanos,
      LongSupplier nanoClock) {
    this.space = space;
    this.raft = raft;
    this.slowSyncs = slowSyncs;
    this.electionNanos = electionNanos;
    this.nanoClock = nanoClock;
    this.troubleNanos = nanoClock.getAsLong() - TRUST_NANOS;
  }

  /// Called now and then, and at once when the store's backend tells of a change. Any thread; does
  /// not wait.
  synchronized void look() {
    space.look();
    String reason = reason();
    long now = nanoClock.getAsLong();
    if (reason == null) {
      pauseNanos = now - troubleNanos < CALM_NANOS ? pauseNanos : 0;
      return;
    }
    troubleNanos = now;
    if (!raft.view().isLeader() || (pauseNanos > 0 && now - lastNanos < pauseNanos)) {
      return;
    }
    lastNanos = now;
    pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
    var _ = raft.transferLeadership().thenAccept(led -> told(led, reason));
  }

  /// Whether leadership may be brought to this member: there has been no reason against it for some
  /// minutes. Any thread.
  synchronized boolean isTrusted() {
    return nanoClock.getAsLong() - troubleNanos >= TRUST_NANOS;
  }

  /// Why this member should not lead, or null.
  private @Nullable String reason() {
    if (space.isStuck()) {
      return space.shortage();
    }
    if (slowSyncs.test(nanoClock.getAsLong())) {
      return "the p99 of the log's syncs has been above --leader-fsync-limit for %ds"
          .formatted(SlowSyncs.SECONDS);
    }
    String ofLog = stall("log", raft.syncStallNanos());
    return ofLog != null ? ofLog : stall("store", space.stallNanos());
  }

  private @Nullable String stall(String of, long nanos) {
    return nanos > electionNanos
        ? "the disk of the " + of + " has not answered for " + nanos / 1_000_000 + "ms"
        : null;
  }

  private void told(boolean anotherLeads, String reason) {
    if (anotherLeads) {
      handOvers.increment();
      LOG.atWarn()
          .addKeyValue("reason", reason)
          .log("leadership was handed over, because this member's disk holds writes up");
    }
  }

  /// How often another member took over for such a reason. Any thread.
  long handOvers() {
    return handOvers.sum();
  }
}

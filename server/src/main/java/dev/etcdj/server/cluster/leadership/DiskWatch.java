package dev.etcdj.server.cluster.leadership;

import dev.etcdj.server.statemachine.space.StoreSpace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/// Tracks the faults of this member's disks: which one it has, for how long, and for how long it
/// has been free of each. [DiskHandOver] and [LeaderPriority] decide by it who should lead.
///
/// A member stops counting as free of a fault at the first sign, well before it has the fault.
/// Otherwise, when all disks degrade together, the leader would find followers that are only a
/// moment behind it.
///
/// Thread-safe; no method waits for a disk.
public final class DiskWatch {
  /// After this time without a fault, a disk is trusted not to have it again.
  static final long TRUST_NANOS = 300_000_000_000L;

  /// From the mildest to the worst. Having one counts as having the milder ones too.
  public enum Fault {
    /// The WAL's syncs are above `--leader-fsync-limit`.
    SLOW,
    /// The WAL or the store has waited for the disk for longer than an election timeout.
    STALLED,
    /// The store or the WAL has no room.
    FULL
  }

  /// The worst fault that this member has.
  ///
  /// @param reason for the log
  /// @param lastedNanos for each fault up to this one, how long it has lasted without a break
  public record Condition(Fault fault, String reason, List<Long> lastedNanos) {}

  private static final List<Fault> FAULTS = List.of(Fault.values());

  private final StoreSpace space;
  private final LongSupplier syncStallNanos;
  private final LongToIntFunction slowSeconds;
  private final long electionNanos;
  private final LongSupplier nanoClock;

  /// When each of the present faults began, the mildest first.
  private final List<Long> beganNanos = new ArrayList<>();

  /// When there was last a sign of each fault.
  private final long[] signNanos = new long[FAULTS.size()];

  /// When this member last had any fault.
  private long faultNanos;

  /// @param syncStallNanos how long the WAL has waited for its disk
  /// @param slowSeconds is given the time, see [SlowSyncs#slowSeconds]
  /// @param electionNanos the shortest election timeout
  public DiskWatch(
      StoreSpace space,
      LongSupplier syncStallNanos,
      LongToIntFunction slowSeconds,
      long electionNanos,
      LongSupplier nanoClock) {
    this.space = space;
    this.syncStallNanos = syncStallNanos;
    this.slowSeconds = slowSeconds;
    this.electionNanos = electionNanos;
    this.nanoClock = nanoClock;
    this.faultNanos = nanoClock.getAsLong() - TRUST_NANOS;
    Arrays.fill(signNanos, faultNanos);
  }

  /// Examines the disks. To be called at least once a second, and when the store's backend reports
  /// a change.
  ///
  /// @return null if they have no fault
  public synchronized @Nullable Condition look() {
    space.look();
    long now = nanoClock.getAsLong();
    String shortage = space.isStuck() ? space.shortage() : null;
    long ofLog = syncStallNanos.getAsLong();
    long stall = Math.max(ofLog, space.stallNanos());
    int slow = slowSeconds.applyAsInt(now);
    if (shortage != null) {
      return found(Fault.FULL, shortage, now);
    }
    if (stall > electionNanos / 2) {
      sign(Fault.STALLED, now);
    } else if (slow > 0) {
      sign(Fault.SLOW, now);
    }
    if (stall > electionNanos) {
      String reason =
          "the disk of the %s has not answered for %dms"
              .formatted(stall == ofLog ? "log" : "store", stall / 1_000_000);
      return found(Fault.STALLED, reason, now);
    }
    if (slow >= SlowSyncs.SECONDS) {
      String reason =
          "the p99 of the log's syncs has been above --leader-fsync-limit for %ds".formatted(slow);
      return found(Fault.SLOW, reason, now);
    }
    beganNanos.clear();
    return null;
  }

  private void sign(Fault fault, long now) {
    Arrays.fill(signNanos, 0, FAULTS.indexOf(fault) + 1, now);
  }

  private Condition found(Fault fault, String reason, long now) {
    sign(fault, now);
    faultNanos = now;
    int present = FAULTS.indexOf(fault) + 1;
    while (beganNanos.size() > present) {
      beganNanos.removeLast();
    }
    while (beganNanos.size() < present) {
      beganNanos.add(now);
    }
    return new Condition(fault, reason, beganNanos.stream().map(began -> now - began).toList());
  }

  /// Whether it is the WAL that has waited for longer than an election timeout.
  boolean isLogStalled() {
    return syncStallNanos.getAsLong() > electionNanos;
  }

  /// For each fault, the mildest first, how long there has been no sign of it.
  synchronized List<Long> freeNanos() {
    var _ = look();
    long now = nanoClock.getAsLong();
    return Arrays.stream(signNanos).mapToObj(sign -> now - sign).toList();
  }

  /// Whether a priority may bring leadership here: the disks have had no fault for [#TRUST_NANOS],
  /// and have shown no sign of one for an election timeout.
  public synchronized boolean isTrusted() {
    return freeNanos().getFirst() >= electionNanos
        && nanoClock.getAsLong() - faultNanos >= TRUST_NANOS;
  }
}

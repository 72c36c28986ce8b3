package dev.etcdj.server.durable;

/// Chooses the revision at which a cluster continues after a recovery that may have lost writes.
///
/// It must be above every revision that a client has seen, also one of an earlier recovery whose
/// disks were lost before a backup or another member heard of it. Only the clock outlives such a
/// loss, so the revision is the Unix time in microseconds. A cluster averages far fewer than one
/// revision a microsecond, and the number stays exact as a JSON double until the year 2255. The
/// clock is only a lower bound: if it is behind, the known revisions decide.
public final class RecoveryRevision {
  /// What is added to the highest known revision if the clock is not ahead of it.
  public static final long BUMP = 1_000_000_000L;

  /// The least that a recovery adds.
  private static final long MIN_BUMP = 1_000_000L;

  /// The end of the year 2199. A later time is a broken clock.
  private static final long MAX_MILLIS = 7_258_118_400_000L;

  private RecoveryRevision() {}

  /// @param highestKnown the highest revision of any member or backup that could be asked
  /// @param wallMillis the Unix time
  public static long above(long highestKnown, long wallMillis) {
    long micros = wallMillis > MAX_MILLIS ? 0 : Math.max(0, wallMillis) * 1_000;
    return atLeast(highestKnown, micros);
  }

  /// Returns `floor` if that is far enough above `highestKnown`, and else a higher revision.
  static long atLeast(long highestKnown, long floor) {
    return floor >= BUMP && floor - highestKnown >= MIN_BUMP ? floor : highestKnown + BUMP;
  }

  /// Whether a recovery may lie between `earlier` and `revision`.
  public static boolean isLater(long revision, long earlier) {
    return revision >= BUMP && revision - earlier >= MIN_BUMP / 2;
  }
}

package dev.etcdj.server.durable;

/// The one rule for the revision at which a cluster continues after a recovery.
///
/// It must be above every revision that a client has seen, also one of an earlier recovery whose
/// disks were lost before a backup or another member heard of it. Only the clock outlives such a
/// loss, so the revision is the time since 2026 in steps of 20 microseconds. The clock is only a
/// lower bound: if it is not ahead of the known revisions, they decide.
public final class RecoveryRevision {
  /// Lua prints 14 digits of a number, so its clients round revisions from this one on.
  public static final long LIMIT = 100_000_000_000_000L;

  /// What is added to the highest known revision if the clock is not ahead of it.
  public static final long BUMP = 1_000_000_000L;

  /// 2026-01-01T00:00:00Z.
  private static final long EPOCH_MILLIS = 1_767_225_600_000L;

  private static final long STEPS_PER_MILLI = 50;

  /// The least that a recovery adds: one second of the clock. With more, two recoveries in a row
  /// would run ahead of the clock, and a third that knows of neither would go back.
  private static final long MIN_BUMP = 1_000 * STEPS_PER_MILLI;

  /// In 2083. A later time counts as a broken clock, which leaves a tenth of [#LIMIT] for writes.
  private static final long MAX_MILLIS = EPOCH_MILLIS + LIMIT / 10 * 9 / STEPS_PER_MILLI;

  private RecoveryRevision() {}

  /// @param highestKnown the highest revision of any member or backup that could be asked
  /// @param wallMillis the Unix time
  public static long above(long highestKnown, long wallMillis) {
    long millis = wallMillis > MAX_MILLIS ? 0 : Math.max(0, wallMillis);
    // Release 0.2 used the Unix time in microseconds. Only that clock stays ahead of its clusters.
    long floor =
        highestKnown >= 10 * LIMIT ? millis * 1_000 : (millis - EPOCH_MILLIS) * STEPS_PER_MILLI;
    return floor >= BUMP && floor - highestKnown >= MIN_BUMP ? floor : highestKnown + BUMP;
  }

  /// Whether a recovery may lie between `earlier` and `revision`.
  public static boolean isLater(long revision, long earlier) {
    return revision >= BUMP && revision - earlier >= MIN_BUMP / 2;
  }
}

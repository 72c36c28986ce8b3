package dev.etcdj.simulation.world;

import java.util.random.RandomGenerator;

/// A condition that lasts for a whole run, in place of the faults of [Nemesis].
///
/// @param priorities whether the members have different leader priorities
public record SharedCondition(Kind kind, Rhythm rhythm, boolean priorities) {
  /// What is wrong. All but the last two kinds affect every member.
  public enum Kind {
    /// Syncs take longer than `--leader-fsync-limit`.
    SLOW_SYNCS,
    /// The same, and the leader is killed once, so the election has to work with such syncs.
    SLOW_SYNCS_AND_KILL,
    /// Syncs take longer than an election timeout.
    STALLED_SYNCS,
    /// Commits of the store take longer than an election timeout.
    STALLED_STORE,
    FULL_STORE,
    FULL_WAL,
    /// The store reaches `--quota-backend-bytes`.
    FULL_QUOTA,
    /// The key index reaches its share of memory.
    FULL_INDEX,
    /// Applying is so slow that the log fills its share of memory.
    FULL_LOG_MEMORY,
    /// All processes pause together, as on a host that swaps.
    PAUSES,
    /// The port of whoever leads refuses connections for less than an election timeout.
    REFUSED_CONNECTIONS,
    /// Only the first leader's syncs are slow, so it must hand over.
    ONE_SLOW_LEADER,
    /// An operator moves leadership every few seconds.
    TRANSFERS
  }

  /// When a member has the condition.
  public enum Rhythm {
    STEADY,
    /// It comes and goes on all members at the same times.
    TOGETHER,
    /// It comes and goes on each member by itself.
    INDEPENDENT
  }

  /// Consecutive seeds go through all kinds, and then through all rhythms.
  static SharedCondition of(long seed, RandomGenerator random) {
    Kind[] kinds = Kind.values();
    Rhythm[] rhythms = Rhythm.values();
    return new SharedCondition(
        kinds[Math.floorMod(seed, kinds.length)],
        rhythms[Math.floorMod(seed / kinds.length, rhythms.length)],
        random.nextInt(3) == 0);
  }
}

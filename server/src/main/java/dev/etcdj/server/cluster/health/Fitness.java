package dev.etcdj.server.cluster.health;

/// What a member can do for clients, from the best to the worst.
enum Fitness {
  HEALTHY(0),
  /// It serves, but has lately waited for its disk for half the time that counts as a stall.
  SLOW(10),
  /// Its fault is over, and it sheds its clients until it has caught up.
  RECOVERING(20),
  /// It applies entries, but refuses new data.
  FULL(30),
  /// It applies no entries.
  BLOCKED(40);

  /// The number on the wire. The gaps are for later releases.
  final long code;

  Fitness(long code) {
    this.code = code;
  }

  /// An unknown code counts as the next worse one.
  static Fitness ofCode(long code) {
    for (Fitness each : values()) {
      if (code <= each.code) {
        return each;
      }
    }
    return BLOCKED;
  }

  boolean isBetterThan(Fitness other) {
    return code < other.code;
  }

  boolean canServe() {
    return isBetterThan(RECOVERING);
  }
}

package dev.etcdj.server.cluster.health;

/// What a member can do for clients, from the best to the worst.
enum Fitness {
  HEALTHY(0),
  /// It waits for its disk or for a snapshot, and that may still pass.
  STALLED(10),
  /// It applies entries, but refuses new data.
  FULL(30),
  /// It applies no entries, and that is not expected to pass by itself.
  BLOCKED(40);

  /// The number on the wire. The gaps are for other releases.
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
}

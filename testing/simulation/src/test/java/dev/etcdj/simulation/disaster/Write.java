package dev.etcdj.simulation.disaster;

/// One put. All puts go to one key, with their number as the value, so the newest one names the
/// state of a store. Each follows one other, and recoveries that lose writes make them a tree.
final class Write {
  static final long NEVER = Long.MAX_VALUE;

  final int number;
  final long proposedNanos;

  /// The state to which it was applied. Null until then, and for the empty store.
  Write parent;

  long revision;

  /// When a client learned of it.
  long acknowledgedNanos = NEVER;

  Write(int number, long proposedNanos) {
    this.number = number;
    this.proposedNanos = proposedNanos;
  }

  /// Whether this state is `other`, or has come from it.
  boolean includes(Write other) {
    Write at = this;
    while (at.revision > other.revision) {
      at = at.parent;
    }
    return at == other;
  }

  @Override
  public String toString() {
    return "write %d at revision %d".formatted(number, revision);
  }
}

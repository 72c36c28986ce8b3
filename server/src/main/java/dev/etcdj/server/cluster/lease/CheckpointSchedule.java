package dev.etcdj.server.cluster.lease;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// When the time left of each long lease is written down next (LEASE-81). All wait equally long, so
/// the order in which they came is the order in which they are due. Guarded by the [Lessor].
final class CheckpointSchedule {
  private final long intervalNanos;
  private final Map<LeaseDeadline, Long> dueNanos = new LinkedHashMap<>();

  /// @param intervalNanos between two checkpoints of a lease; [Long#MAX_VALUE] for none ever
  CheckpointSchedule(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  /// Begins to wait for a lease's next checkpoint, if it has more than an interval left and does
  /// not wait already.
  void put(LeaseDeadline deadline, long now) {
    if (deadline.expiryNanos - now > intervalNanos) {
      dueNanos.putIfAbsent(deadline, now + intervalNanos);
    }
  }

  void remove(LeaseDeadline deadline) {
    dueNanos.remove(deadline);
  }

  void clear() {
    dueNanos.clear();
  }

  boolean hasDue(long now) {
    for (long first : dueNanos.values()) {
      return first - now <= 0;
    }
    return false;
  }

  /// Takes out the first that is due, or null.
  @Nullable LeaseDeadline takeDue(long now) {
    for (var first : dueNanos.entrySet()) {
      if (first.getValue() - now <= 0) {
        dueNanos.remove(first.getKey());
        return first.getKey();
      }
      break;
    }
    return null;
  }
}

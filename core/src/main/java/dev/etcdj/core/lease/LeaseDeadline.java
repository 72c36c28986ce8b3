package dev.etcdj.core.lease;

import dev.etcdj.core.statemachine.state.LeaseRecord;

/// The expiry time of a lease on the leader. The lock of its [Lessor] guards all fields.
final class LeaseDeadline {
  final LeaseRecord lease;

  long expiryNanos;
  // When the lessor checks this lease next: at expiry, or when its revoke must be retried
  // (LEASE-37). It is later than expiryNanos only after the lease was taken for a revoke.
  long dueNanos;
  // The position in the DeadlineQueue; -1 if it is not queued.
  int position = -1;
  // The sort key in the CheckpointSchedule. Only that class may change it.
  long checkpointDueNanos;
  // Whether the promotion set the expiry time and no client has seen it yet. If so, the previous
  // leader's remaining time may still shorten it.
  boolean provisional;
  // Whether a leader transfer has extended the expiry time since the last renewal.
  boolean extended;

  LeaseDeadline(LeaseRecord lease, long expiryNanos) {
    this.lease = lease;
    this.expiryNanos = expiryNanos;
    this.dueNanos = expiryNanos;
  }
}

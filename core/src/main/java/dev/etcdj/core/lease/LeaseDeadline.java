package dev.etcdj.core.lease;

import dev.etcdj.core.statemachine.state.LeaseRecord;

/// When a lease expires, on the leader. Everything in it is guarded by the [Lessor] that made it.
final class LeaseDeadline {
  final LeaseRecord lease;

  long expiryNanos;
  // When to look at it next: at expiry, or when an offered revoke is offered again (LEASE-37).
  // Never after expiryNanos unless it was offered.
  long dueNanos;
  // Index in the queue, -1 when not queued.
  int position = -1;
  // Its key in the CheckpointSchedule, which alone changes it.
  long checkpointDueNanos;
  // The expiry comes from the promotion and no client was told of it, so the previous leader's
  // remaining time may shorten it.
  boolean provisional;
  // A transfer has extended the expiry since the last renewal.
  boolean extended;

  LeaseDeadline(LeaseRecord lease, long expiryNanos) {
    this.lease = lease;
    this.expiryNanos = expiryNanos;
    this.dueNanos = expiryNanos;
  }
}

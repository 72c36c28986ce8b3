package dev.etcdj.core.lease;

import dev.etcdj.core.statemachine.state.LeaseRecord;

/// The expiry time of a lease on the leader. The lock of the [Lessor] guards all fields.
final class LeaseDeadline {
  final LeaseRecord lease;

  long expiryNanos;
  // When the lessor next checks whether this lease has expired. It can be earlier than expiryNanos,
  // because a keepalive does not update it. Once the lease has expired, it is the time at which the
  // revoke is retried (LEASE-37).
  long dueNanos;
  // The index of this object in the DeadlineQueue's heap array; -1 if it is not in the queue.
  int position = -1;
  // When the next checkpoint of this lease is due. Only CheckpointSchedule may change this field,
  // because it keeps a set that is sorted by it.
  long checkpointDueNanos;
  // Whether expiryNanos is still the estimate that this member made when it became the leader, and
  // no client has seen it. Only such an estimate may be shortened to the remaining TTL that the
  // previous leader sends.
  boolean provisional;
  // Whether the lease has been given extra time for a leader transfer since its last renewal.
  boolean extended;

  LeaseDeadline(LeaseRecord lease, long expiryNanos) {
    this.lease = lease;
    this.expiryNanos = expiryNanos;
    this.dueNanos = expiryNanos;
  }
}
